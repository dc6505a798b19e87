"""Generates the Grafana dashboard in `config/monitoring/`. Run `gradle dashboard` after a change."""

from dataclasses import dataclass
from pathlib import Path

from grafana_foundation_sdk.builders import dashboard, prometheus, stat, timeseries
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.models.dashboard import DataSourceRef, Threshold, ThresholdsMode, VariableRefresh

from kpatch import paths

FILE = paths.KAFKA_PATCH / "dist" / "config" / "monitoring" / "rackspan-dashboard.json"
_CLUSTER = 'job=~"$job", cluster=~"$cluster", namespace=~"$namespace"'
_RACKS = f'{_CLUSTER}, rack=~"$rack"'
_SOURCE = DataSourceRef(type_val="prometheus", uid="${datasource}")
# Only Rackspan brokers export this metric, so it tells their jobs from the others in a shared Prometheus.
_BROKER = "kafka_server_ReplicaManager_UnderMinRackIsrPartitionCount"


@dataclass(frozen=True)
class _Panel:
    """A graph, or with `number` the current value alone. Each query is an expression and its legend."""

    title: str
    description: str
    unit: str
    queries: tuple[tuple[str, str], ...]
    number: bool = False
    width: int = 8
    lowest: int = 0
    colors: tuple[str, str] = ("green", "red")  # of a number that is 0, and of one that is 1 or more


def _total(name: str) -> str:
    return f"sum(kafka_server_ReplicaManager_{name}{{{_RACKS}}})"


def _manager(name: str) -> str:
    return f"sum by (rack) (kafka_server_ReplicaManager_{name}{{{_RACKS}}})"


def _controller(name: str) -> str:
    return f'kafka_controller_KafkaController_{name}{{{_CLUSTER}, topic=""}}'


def _partition(name: str) -> str:
    return f'kafka_cluster_Partition_{name}{{{_CLUSTER}, topic=~"$topic"}}'


def _rate(name: str, labels: str = _RACKS) -> str:
    return f"rate(kafka_{name}_total{{{labels}}}[$__rate_interval])"


def _level(feature: str) -> str:
    return f'kafka_server_MetadataLoader_FinalizedLevel{{{_CLUSTER}, feature="{feature}"}}'


_ERRORS = f'{_RACKS}, request="Produce", error!="NONE"'
_ALL_TOPICS = f'{_RACKS}, topic=""'
_EACH_TOPIC = f'{_RACKS}, topic=~"$topic", topic!=""'
_SLOW = f'{_RACKS}, stat="99thPercentile"'
# A rack whose targets service discovery has removed has no `up`.
_NODES = f"sum by (rack) (up{{{_RACKS}}}) or 0 * group by (rack) (last_over_time({_BROKER}{{{_RACKS}}}[24h]))"
# Only leaders export IsrRackCount. Followers export UnderMinRackIsr, so a partition without a leader counts as 0.
_ISR_RACKS = f"max by (topic, partition) ({_partition('IsrRackCount')} or 0 * {_partition('UnderMinRackIsr')})"
# A node at level 0 has no series for rackspan.version.
_LEVELS = f"{_level('rackspanVersion')} or ignoring (feature) 0 * {_level('metadataVersion')}"
_RACK_BYTES = _rate("server_ReplicaManager_RackBytesInPerSec")
_FALLBACKS = f"kafka_server_ReplicaManager_RelayFallbacksPerSec_total{{{_RACKS}}}"
_PANELS = (
    _Panel(
        "Partitions rejecting writes", "Partitions with too few in-sync racks or replicas.", "short",
        ((_total("UnderMinRackIsrPartitionCount"), "too few racks"),
         (_total("UnderMinIsrPartitionCount"), "too few replicas")), True, 6,
    ),
    _Panel(
        "Partitions at min.insync.racks", "Partitions that would reject writes if one more rack failed.", "short",
        ((_total("AtMinRackIsrPartitionCount"), "at the minimum"),), True, 6, colors=("green", "orange"),
    ),
    _Panel(
        "Partitions without a leader", "Partitions that are offline because no eligible replica is running.", "short",
        ((f"max({_controller('OfflinePartitionsCount')})", "offline"),), True, 6,
    ),
    _Panel(
        "Reachable nodes", "Brokers and controllers that Prometheus can scrape, by rack.", "short",
        ((_NODES, "rack {{rack}}"),), True, 6, colors=("red", "green"),
    ),
    _Panel(
        "Racks in sync",
        "The lowest number of in-sync racks among each topic's partitions; 0 if one has only followers.", "short",
        ((f"min by (topic) ({_ISR_RACKS})", "{{topic}}"),),
    ),
    _Panel(
        "Partitions under min.insync.racks", "Partitions under or at the minimum, by the rack of the leader.", "short",
        ((_manager("UnderMinRackIsrPartitionCount"), "under, leaders in {{rack}}"),
         (_manager("AtMinRackIsrPartitionCount"), "at, leaders in {{rack}}")),
    ),
    _Panel(
        "Under-replicated partitions", "Partitions with out-of-sync replicas, by the rack of the leader.", "short",
        ((_manager("UnderReplicatedPartitions"), "leaders in {{rack}}"),),
    ),
    _Panel(
        "Rejected produce requests", "Error responses by error code, including retries.", "reqps",
        ((f"sum by (error) ({_rate('network_RequestMetrics_Errors', _ERRORS)})", "{{error}}"),
         (f"sum({_rate('server_ReplicaManager_RackCheckFailureRate')})", "too few racks"),
         (f"sum({_rate('server_ReplicaManager_WouldRefuseRequestsPerSec', _ALL_TOPICS)})", "shadow would reject")),
    ),
    _Panel(
        "Produce requests", "Completed requests, by the acks value that the client sent.", "reqps",
        ((f"sum by (acks) ({_rate('server_ProduceAcks_Requests')})", "acks={{acks}}"),),
    ),
    _Panel(
        "Produce latency, 99th percentile", "Time from the append to the response, on the slowest broker.", "ms",
        ((f"max by (acks) (kafka_server_ProduceAcks_LatencyMs{{{_SLOW}}})", "acks={{acks}}"),),
    ),
    _Panel(
        "Acknowledged above the high watermark",
        "Acknowledged records that consumers cannot read yet. At level 1, a leader election can lose them.", "short",
        ((_manager("AckedAboveHighWatermarkRecords"), "leaders in {{rack}}"),),
    ),
    _Panel(
        "Electable sets", "Partitions with an electable set (level 2), and those where no member can lead.", "short",
        ((_manager("PartitionsWithElectableSet"), "leaders in {{rack}}"),
         (f"max({_controller('PartitionsWithoutElectableReplicaCount')})", "no member can lead")),
    ),
    _Panel(
        "ISR changes", "ISR shrinks and expansions per second.", "ops",
        ((f"sum({_rate('server_ReplicaManager_IsrShrinksPerSec')})", "shrinks"),
         (f"sum({_rate('server_ReplicaManager_IsrExpandsPerSec')})", "expansions")),
    ),
    _Panel(
        "Bytes in", "Bytes written by clients, by topic.", "Bps",
        ((f"sum by (topic) ({_rate('server_BrokerTopicMetrics_BytesInPerSec', _EACH_TOPIC)})", "{{topic}}"),),
    ),
    _Panel(
        "Tolerated rack failures",
        "The number of racks that can fail at once, in the worst case; -1 if a partition is unavailable now.", "short",
        ((f"min({_controller('MaxRackFailuresWithoutLosingAvailability')})", "without losing availability"),
         (f"min({_controller('MaxRackFailuresWithoutLosingData')})", "without losing data")),
        lowest=-1,
    ),
    _Panel(
        "Active controllers", "Normally 1. It is 0 during an election, or if the active one is unreachable.", "short",
        ((f"sum({_controller('ActiveControllerCount')}) or vector(0)", "active"),),
    ),
    _Panel(
        "Level of rackspan.version", "The lowest and the highest finalized level that the nodes report.", "short",
        ((f"min({_LEVELS})", "lowest"), (f"max({_LEVELS})", "highest")),
    ),
    _Panel(
        "Early ISR removal", "Replicas outside the ISR after a stall, and removals per second (level 3).", "short",
        ((_manager("EarlyRemovedReplicaCount"), "removed by leaders in {{rack}}"),
         (f"sum({_rate('server_ReplicaManager_EarlyIsrRemovalsPerSec')})", "removals per second")),
    ),
    _Panel(
        "Early failover", "Silent brokers fenced and isolated leaders replaced in 15 minutes (level 3).", "short",
        ((f"sum(increase({_controller('EarlyFencingCount')}[15m]))", "fenced brokers"),
         (f"sum(increase({_controller('IsolatedLeaderHandoverCount')}[15m]))", "replaced leaders")),
    ),
    _Panel(
        "Fetch streams", "Streams to distant followers (level 3). Steady starts indicate broken connections.", "short",
        ((_manager("FetchStreamCount"), "leaders in {{rack}}"),
         (f"sum({_rate('server_ReplicaManager_FetchStreamStartsPerSec')})", "starts per second")),
    ),
    _Panel(
        "Read-ahead", "Produce requests that did not block their connection while they waited (level 3).", "reqps",
        ((f"sum by (rack) ({_rate('server_ReplicaManager_ProduceReadAheadsPerSec')})", "leaders in {{rack}}"),),
    ),
    _Panel(
        "Flush time, 99th percentile", "Rounds of flushes in the slowest log directory of a rack (level 4).", "ms",
        ((f"max by (rack) (kafka_log_LogManager_LogDirectoryFlushTimeMs{{{_SLOW}}})", "rack {{rack}}"),),
    ),
    _Panel(
        "Replication by pair of racks",
        "Bytes of records that followers received. Copies from a relay count within its rack.", "Bps",
        ((f"sum by (from_rack, to_rack) ({_RACK_BYTES})", "{{from_rack}} to {{to_rack}}"),),
    ),
    _Panel(
        "Relay fallbacks",
        "Returns from a relay to the leader in 15 minutes. There is no data until the relay is turned on.", "short",
        ((f"sum by (rack, reason) (increase({_FALLBACKS}[15m]))", "{{reason}} in {{rack}}"),),
    ),
)  # fmt: skip

# Each variable with the series that supply its values. The first three have no "All", which would add clusters up.
_CLUSTER_VARIABLES = {
    "job": _BROKER,
    "cluster": f'{_BROKER}{{job=~"$job"}}',
    "namespace": f'{_BROKER}{{job=~"$job", cluster=~"$cluster"}}',
}
_FILTER_VARIABLES = {"rack": f"up{{{_CLUSTER}}}", "topic": f"kafka_cluster_Partition_IsrRackCount{{{_CLUSTER}}}"}


def text() -> str:
    """The dashboard as JSON, the same each time."""
    made = (
        dashboard.Dashboard("Rackspan")
        .uid("rackspan")
        .description("In-sync racks, rejected writes and produce latency of a Rackspan cluster.")
        .tags(["kafka", "rackspan"])
        .refresh("30s")
        .time("now-1h", "now")
        .with_variable(dashboard.DatasourceVariable("datasource").type("prometheus").label("Data source"))
    )
    for name, series in _CLUSTER_VARIABLES.items():
        made = made.with_variable(_variable(name, series))
    for name, series in _FILTER_VARIABLES.items():
        made = made.with_variable(_variable(name, series).include_all(True).all_value(".*"))
    for panel in _PANELS:
        made = made.with_panel(_built(panel))
    encoded: str = JSONEncoder(sort_keys=True, indent=2).encode(made.build())
    return f"{encoded}\n"


def write(file: Path = FILE) -> Path:
    """Writes the dashboard."""
    file.write_text(text())
    return file


def _variable(name: str, series: str) -> dashboard.QueryVariable:
    query = dashboard.QueryVariable(name).label(name.capitalize()).query(f"label_values({series}, {name})")
    return query.datasource(_SOURCE).multi(True).refresh(VariableRefresh.ON_TIME_RANGE_CHANGED)


def _stat(colors: tuple[str, str]) -> stat.Panel:
    """A number that is grey when its series is absent."""
    steps = [Threshold(color="gray"), Threshold(value=0, color=colors[0]), Threshold(value=1, color=colors[1])]
    return stat.Panel().thresholds(dashboard.ThresholdsConfig().mode(ThresholdsMode.ABSOLUTE).steps(steps))


def _built(panel: _Panel) -> timeseries.Panel | stat.Panel:
    made = _stat(panel.colors) if panel.number else timeseries.Panel().min(panel.lowest)
    made.title(panel.title).description(panel.description).unit(panel.unit).datasource(_SOURCE)
    made.height(4 if panel.number else 8).span(panel.width)
    for number, (expression, legend) in enumerate(panel.queries):
        query = prometheus.Dataquery().expr(expression).legend_format(legend).ref_id(chr(ord("A") + number))
        # With a range query, a number would keep showing the last value of a series that has disappeared.
        made.with_target(query.instant() if panel.number else query)
    return made
