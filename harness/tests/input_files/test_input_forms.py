"""Specs and workloads as people write them: the same result as the clean form, or an error with its line."""

import json
import re
from pathlib import Path
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from harness.benchmark import campaign, workload
from harness.benchmark.mode_run import producers
from harness.benchmark.run import cluster_spec
from harness.benchmark.workload import Workload
from harness.common.errors import Exit, RackspanError
from harness.input_files import reader
from harness.spec import cluster_state, kafka_settings
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.topology import plan
from harness.tests.support.commands import rackspan

SEEDED = settings(max_examples=100, deadline=None, database=None)
WORKLOAD = """name: mine
cluster: {{racks: {{a: 1, b: 1, c: 1}}, {cluster}}}
topic: {{leaders: a, {topic}}}
load: {{rate: 100, {load}}}
modes:
  - {{name: new, role: candidate, label: new, {new}}}
  - {{name: old, role: baseline, {old}}}
{more}
"""


def spec(text: str) -> ClusterSpec:
    return parse(reader.parse(text.encode(), "f.yaml"), where="f.yaml")


def workload_text(**parts: str) -> str:
    return WORKLOAD.format(**dict.fromkeys(("cluster", "topic", "load", "new", "old", "more"), "") | parts)


def made(**parts: str) -> Workload:
    return workload.checked(reader.parse(workload_text(**parts).encode(), "f.yaml"), "f.yaml")


@pytest.mark.parametrize(
    ("written", "clean"),
    [
        ("heap: {broker: 1G, controller: 256 MB}", {"heap": {"broker": "1g", "controller": "256m"}}),
        ("nodes: {a1: {heap: 1.5GiB, rack: 007}}", {"nodes": {"a1": {"heap": "1536m", "rack": "007"}}}),
        ("racks: {no: 010, 1: 1, null: 1}", {"racks": {"no": 10, "1": 1, "null": 1}}),
        ("racks: EU_West:1, dc1/rack2 = 2", {"racks": {"EU_West": 1, "dc1/rack2": 2}}),
        ("{name: no, metrics: Off, users: on}", {"name": "no", "metrics": False, "users": ["on"]}),
        ("{backend: Docker, distribution: Stock}", {"backend": "docker", "distribution": "stock"}),
        ("{backend: netns, links: {default: 2 MS}}", {"backend": "netns", "links": {"default": "2ms"}}),
        (
            "{backend: netns, links: {a-b: {rtt: 20 millis, jitter: 0, loss: 1 %}}}",
            {"backend": "netns", "links": {"a-b": {"rtt": "20ms", "loss": "1%"}}},
        ),
    ],
)
def test_an_ordinary_spec_equals_the_clean_one(written: str, clean: dict[str, Any]) -> None:
    assert spec(written) == parse(clean) == spec(parse(clean).to_yaml())


@pytest.mark.parametrize(
    ("name", "written", "text"),
    [
        ("log.cleanup.policy", "[compact, delete]", "compact,delete"),
        ("log.retention.hours", "010", "10"),
        ("log.retention.hours", "7 days", "168"),
        ("log.retention.ms", "6.048e+8", "604800000"),
        ("log.retention.ms", "-1", "-1"),
        ("replica.lag.time.max.ms", "1m30s", "90000"),
        ("log.segment.bytes", "1G", "1073741824"),
        ("plugin.mask", "0x10", "0x10"),
        ("num.io.threads", "${env:THREADS}", "${env:THREADS}"),
        ("auto.create.topics.enable", "No", "false"),
        ("ssl.key.password", "no", "no"),
        ("ssl.key.password", "0_12e3", "0_12e3"),
        ("ssl.key.password", '""', ""),
        ("plugin.version", "4.10", "4.10"),
        ("plugin.time", "1:30", "1:30"),
        ("plugin.enabled", "yes", "true"),
        ("plugin.answer", "'yes'", "yes"),
        ("plugin.limit", "1_000", "1000"),
    ],
)
def test_a_setting_becomes_the_text_that_kafka_reads(name: str, written: str, text: str) -> None:
    found = spec(f"broker:\n  {name}: {written}\n")
    assert found.broker == {name: text}
    assert spec(found.to_yaml()) == found


@pytest.mark.parametrize(
    ("written", "cause"),
    [
        ("broker: {min.insync.rack: 2}", "did you mean 'min.insync.racks'?"),
        ("settings: {KAFKA_MIN_INSYNC_RACKS: 2}", "did you mean 'min.insync.racks'?"),
        ("nodes: {a1: {settings: {num.io.thraeds: 2}}}", "did you mean 'num.io.threads'?"),
        ("broker: {retention.ms: 2}", "is a topic setting; did you mean 'log.retention.ms'?"),
        ("broker: {acks: all}", "is a producer setting"),
        ("broker: {min.insync.racks: null}", "this setting has no value"),
        ("broker: {min.insync.racks: two}", "expected a whole number"),
        ("broker: {min.insync.racks: 0}", "expected at least 1"),
        ("broker: {min.insync.racks: [1, 2]}", "expected a single value"),
        ("broker: {min: {insync: {racks: 2}}}", "write each setting's full name"),
        ("broker: {log.retention.hours: 90m}", "expected a whole number of hours"),
        ("broker: {min.insync.racks: 2}\ndistribution: stock", "stock Kafka does not have this setting"),
        ("broker: {super.users: 'User:x'}\nusers: [ann]", "`users` sets this already"),
        ("broker: {num.io.threads: 0x10}", "expected a whole number"),
        ("controllers: yes", "expected a number, not 'yes'"),
        ("controllers: true", "expected a number, not 'true'"),
        ("RACKS: {a: 1}", "did you mean 'racks'?"),
        ("racks: {../x: 1}", "rack name '../x' must have"),
        ("links: {default: 2ms}", "cannot delay packets"),
        ("nodes: {z9: {heap: 1g}}", "no node 'z9'"),
    ],
)
def test_a_spec_that_cannot_be_honoured_is_rejected_with_its_line(written: str, cause: str) -> None:
    with pytest.raises(RackspanError) as caught:
        spec(f"name: lab\n\n{written}\n")
    assert (caught.value.what, caught.value.code) == ("f.yaml is not valid", Exit.USAGE)
    assert caught.value.observed.startswith("line 3: ") and cause in caught.value.observed


@SEEDED
@given(st.sampled_from(sorted(kafka_settings.types("broker"))), st.integers(0, 99), st.sampled_from(["", "q", "qz"]))
@example("kafka.metrics.polling.interval.secs", 6, "")
def test_one_typing_error_in_any_setting_is_rejected(name: str, at: int, typed: str) -> None:
    at %= len(name)
    wrong = name[:at] + typed + name[at + 1 :]
    if wrong not in kafka_settings.types("broker") and (len(name) > 12 or typed != "qz"):
        with pytest.raises(ValueError, match=r"did you mean|is a topic setting"):
            kafka_settings.check_name("broker", wrong)


@SEEDED
@given(
    st.lists(st.from_regex("[aA1/_]?[a1./-]{0,2}[aA1]/?", fullmatch=True) | st.just("ctrl-"), min_size=1, max_size=4)
)
def test_node_names_are_unique_and_safe_as_host_names(racks: list[str]) -> None:
    try:
        names = [node.name for node in plan(parse({"racks": dict.fromkeys(racks, 11)})).nodes]
    except RackspanError as e:
        assert "would have the same names" in e.observed or "must not start with" in e.observed
    else:
        assert len(set(names)) == len(names)
        assert all(re.fullmatch("[a-z0-9][a-z0-9-]{0,61}[0-9]", name) for name in names)


SCALARS = st.sampled_from(["1", "-1", "1e99", "nan", ".inf", "no", "null", "a", "2 ms", "1G", "9" * 50, '""', "."])
KEYS = st.sampled_from(["a", "a1", "a-b", "rtt", "broker", "settings", "seconds", "rates", "log.retention.ms"])
VALUES = st.recursive(SCALARS, lambda v: v.map("[{}]".format) | st.builds("{{{}: {}}}".format, KEYS, v), max_leaves=3)


@settings(SEEDED, max_examples=150)
@given(st.sampled_from(sorted(ClusterSpec.model_fields.keys() - {"racks"})), VALUES)
def test_any_value_gives_a_workload_or_an_error_with_a_line(key: str, value: str) -> None:
    for parts in ({"cluster": f"{key}: {value}"}, {"more": f"blocks: {value}\nramp: {value}"}):
        try:
            assert made(**parts).name == "mine"
        except RackspanError as e:
            assert e.observed.startswith("line ")


def test_minimums_become_cluster_defaults_if_the_level_accepts_them() -> None:
    text = "settings: {min.insync.replicas: 3, min.insync.racks: 2}\nbroker: {min.insync.replicas: 2, x.y: 1}"
    assert spec(text).cluster_defaults == {"min.insync.replicas": "2", "min.insync.racks": "2"}
    assert spec(text + "\nfeatures: {rackspan.version: 0}").cluster_defaults == {"min.insync.replicas": "2"}


def test_stored_state_opens_unchanged_although_its_spec_would_be_rejected(tmp_path: Path) -> None:
    broker = {"min.insync.rack": "2", "log.retention.hours": "1.5", "min.insync.racks": "2"}
    stored = {"spec": {"distribution": "stock", "broker": broker}, "distribution": "/d", "block": 77, "cluster_id": "x"}
    (tmp_path / cluster_state.FILE).write_text(json.dumps(stored))
    state = cluster_state.load(tmp_path)
    assert state is not None and state.spec.broker == broker


def test_options_of_up_complete_a_file_and_errors_keep_their_line(home: Path, tmp_path: Path) -> None:
    file = tmp_path / "lab.yaml"
    file.write_text("racks: {EU_West: 1, no: 1}\nlinks: {default: 2 ms}\n")
    ran = rackspan("up", "-f", str(file), "--backend", "netns", "--dry-run", home=home)
    assert ran.returncode == 0 and re.search(r"eu-west1 +EU_West", ran.stdout), ran.stderr
    ran = rackspan("up", "-f", str(file), "--link", "EU_West-no=1ms", "--dry-run", home=home)
    assert ran.returncode == Exit.USAGE and f"{file} is not valid\n  observed: line 2: links: " in ran.stderr


@pytest.mark.parametrize(
    ("part", "written", "clean"),
    [
        ("new", "acks: -2", "acks: min.insync.replicas"),
        ("new", "acks: -1", "acks: ALL"),
        ("new", "acks: 1", "acks: '1'"),
        ("topic", "settings: {cleanup.policy: [compact, delete]}", "settings: {cleanup.policy: 'compact,delete'}"),
        ("load", "size: 1k, unanswered_kib: 1 MiB", "size: 1024, unanswered_kib: 1024"),
        (
            "more",
            "blocks: {seconds: 90s, warmup: 2m, settle: 500 ms}",
            "blocks: {seconds: 90, warmup: 120, settle: .5}",
        ),
        ("more", "blocks: {seconds: 1m30s, rounds: 010}", "blocks: {seconds: 90, rounds: 10}"),
        ("more", "limits: {cpu_busy: 80%, send_lag_p99_ms: 5s}", "limits: {cpu_busy: 0.8, send_lag_p99_ms: 5e3}"),
    ],
)
def test_an_ordinary_workload_equals_the_clean_one(part: str, written: str, clean: str) -> None:
    assert made(**{part: written}) == made(**{part: clean})


STOCK = "distribution: stock"


@pytest.mark.parametrize(
    ("parts", "observed"),
    [
        ({"new": "acks: quorom"}, "line 6: modes.0.acks: no acks value 'quorom'"),
        ({"old": f"{STOCK}, acks: -2"}, "line 7: modes.1.acks: stock Kafka does not support"),
        ({"old": f"{STOCK}, level: 1"}, "line 7: modes.1.level: stock Kafka has no feature"),
        ({"old": STOCK, "cluster": "broker: {min.insync.racks: 2}"}, "line 2: cluster.broker.min.insync.racks: stock"),
        ({"cluster": "distribution: /x", "new": STOCK, "old": STOCK}, "line 2: cluster.distribution: no mode uses it"),
        ({"load": "settings: {acks: 1}"}, "line 4: load.settings.acks: set `acks` as a key of each mode"),
        ({"old": "settings: {linger.sm: 1}"}, "line 7: modes.1.settings.linger.sm: no setting 'linger.sm'; did you"),
        ({"topic": "settings: {min.insync.rack: 2}"}, "line 3: topic.settings.min.insync.rack: no setting"),
        ({"more": "blocks: {seconds: 3 rounds}"}, "line 8: blocks.seconds: expected seconds or a duration"),
    ],
)
def test_a_workload_that_cannot_be_honoured_is_rejected_with_its_line(parts: dict[str, str], observed: str) -> None:
    with pytest.raises(RackspanError) as caught:
        made(**parts)
    assert caught.value.observed.startswith(observed)


def test_modes_inherit_the_distribution_of_the_cluster() -> None:
    found = made(cluster="distribution: /opt/mine, name: lab", old=STOCK)
    assert [mode.distribution for mode in found.modes] == ["/opt/mine", "stock"]
    assert cluster_spec(found, "stock", None, 1).name == "bench-1-lab"


def test_modes_have_their_own_broker_and_producer_settings() -> None:
    own = "broker: {num.replica.fetchers: 4}, settings: {linger.ms: 5}"
    found = made(load="settings: {linger.ms: 1, batch.size: 1k}", old=own)
    new, old = found.modes
    assert new.cluster_key != old.cluster_key
    assert old.shown == "rackspan acks=all num.replica.fetchers=4 linger.ms=5"
    assert cluster_spec(found, "rackspan", None, 1, old.broker).broker == {"num.replica.fetchers": "4"}
    assert producers(found, old, "host:1", 1)[0].properties == {"linger.ms": "5", "batch.size": "1024"}


def test_an_error_in_a_change_has_the_line_of_the_campaign(tmp_path: Path) -> None:
    (tmp_path / "Mine.YML").write_text(workload_text())
    file = tmp_path / "both.yaml"
    file.write_text("name: both\nparts:\n- workload: Mine.YML\n  change:\n    load:\n      size: 1\n")
    with pytest.raises(RackspanError, match=f"{file}, line 6: load.size: expected at least 64"):
        campaign.load(str(file))
