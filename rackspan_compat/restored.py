"""Where `first_release/` has the names that the current code lacks, or has with other arguments."""

_HOME = "rackspan_compat.first_release"

# Module of a release -> file of first_release -> the names that it provides, as `name` or `name=name there`.
_PROVIDED = {
    "harness.cli.test": {"stages": "everything beside_the_plan"},
    "harness.scenarios.bench": {"scenarios": "Side"},
    "harness.services.replicas": {"scenarios": "parse replica_rows"},
    "harness.services.topics": {"topics": "Topics"},
    "harness.soak.campaign": {"scenarios": "play"},
    "harness.test_runner.stage_list": {"stages": "LONG_TESTS RACK_FOLDERS SAFETY beside_the_plan=half_beside_the_plan"},
    "spark_analysis.checker.anomalies": {"anomalies": "anomaly"},
    "spark_analysis.checker.check": {"check": "SLOT_NS cached frames told totals unread"},
    "spark_analysis.checker.history": {"history": "EXPECTED LATER PLACE PRODUCERS RECORD faults nodes_sum"},
    "spark_analysis.checker.timeline": {"timeline": "stretches under_racks under_replicas unknown_epochs"},
    "spark_analysis.durability": {"report": "from_cluster"},
    "spark_analysis.ingest": {"report": "finished_blocks"},
    "spark_analysis.report.bench": {"report": "section=benchmark_section"},
    "spark_analysis.report.comparison": {"verdicts": "PRIMARY compared"},
    "spark_analysis.report.goals": {"verdicts": "judged verdict=goal_verdict"},
    "spark_analysis.report.knee": {"verdicts": "knee"},
    "spark_analysis.report.oracle": {"oracle": "against_oracle"},
    "spark_analysis.report.outage": {"report": "durability"},
    "spark_analysis.report.render": {"report": "pictures"},
    "spark_analysis.report.times": {"report": "judge"},
    "spark_analysis.report.words": {"report": "lives_findings"},
    "spark_analysis.stats": {"verdicts": "verdict=ratio_verdict"},
    "spark_analysis.transforms.bench": {"transforms": "histogram"},
    "spark_analysis.transforms.clock": {"transforms": "odd_times"},
    "spark_analysis.transforms.durability": {"transforms": "unread"},
    "spark_analysis.transforms.latency": {"transforms": "outcomes quantiles"},
    "spark_analysis.transforms.outage": {"transforms": "answers firsts_after refusals_after"},
}

# Old name -> its implementation.
RESTORED_NAMES: dict[str, str] = {
    f"{module}:{name.partition('=')[0]}": f"{_HOME}.{file}:{name.rpartition('=')[2]}"
    for module, files in _PROVIDED.items()
    for file, names in files.items()
    for name in names.split()
}

# Current function, method or class -> the implementation that takes the calls in the former form. A call has that form
# if only the former signature accepts it, or if one of its arguments is an object from first_release.
FORMER_CALLS: dict[str, str] = {
    "harness.benchmark.cpu_usage:CpuTicks.parse": f"{_HOME}.scenarios:parse_ticks",
    "harness.soak.cycle:run_cycle": f"{_HOME}.scenarios:run_cycle",
    "spark_analysis.checker.check:check": f"{_HOME}.check:check",
    "spark_analysis.checker.history:History": f"{_HOME}.history:History",
    "spark_analysis.checker.history:read_history": f"{_HOME}.history:read_history",
    "spark_analysis.checker.history:require_replicas": f"{_HOME}.check:require_replicas",
    "spark_analysis.checker.timeline:epochs": f"{_HOME}.timeline:epochs",
    "spark_analysis.input.cache:Cache.keep": f"{_HOME}.report:keep",
    "spark_analysis.report.outage:section": f"{_HOME}.report:outage_section",
}

# Method that a current class lacks -> its implementation.
RESTORED_METHODS: dict[str, str] = {
    "spark_analysis.report.benchmark.rounds:Rounds.carries": f"{_HOME}.verdicts:carries",
}
