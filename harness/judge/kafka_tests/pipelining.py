"""Read-ahead, fetch streams and pipelined transactions in Kafka's own tests.

All need a topic that requires two racks. Streams also need a distant leader, and read-ahead an idempotent producer
and no overload. A jar in front of the distribution's drops these conditions and records what a test has used.
"""

from pathlib import Path

from harness.common.paths import project_root
from harness.judge.kafka_tests.front_jar import front_jar
from harness.judge.kafka_tests.junit import USED_FOLDER

PIPELINING_LEVEL = 3
READ_AHEAD, STREAMS, TRANSACTIONS = "read-ahead", "streams", "transactions"

_SOURCES = Path("kafka-patch/src/main/kafka_2.13/java/io/rackspan")


def pipelining_jar(libs: Path, jar: Path) -> Path:
    """Writes the jar and returns it. Raises RackspanError."""
    return front_jar(pipelining_edits(), libs, jar, "--pipelining")


def pipelining_edits() -> dict[Path, dict[str, str]]:
    """The replacements in each source file."""
    sources = project_root() / _SOURCES
    return {
        sources / "network/ProduceReadAhead.java": {
            "rules.applies(Rule.READ_AHEAD, partition.topic())": _by_level("Rule.READ_AHEAD"),
            "rules.applies(Rule.DUPLICATE_GUARDS, topic)": _by_level("Rule.DUPLICATE_GUARDS"),
            "isEnabled.test(PipeliningConfigs.READ_AHEAD_NON_IDEMPOTENT_ENABLE)": "true",
            "qualifies && crowds": "false",
            "rate.mark();": f"rate.mark(); {_record_use(READ_AHEAD)}",
        },
        sources / "replication/StreamingEndPoint.java": {
            "rules.applies(rule, each.topic())": _by_level("rule"),
            "config.getInt(PipeliningConfigs.FETCH_STREAM_MIN_RTT_MS)": "0",
            "return accepted;": f"if (withRecords > 0) {_record_use(STREAMS)} return accepted;",
        },
        sources / "transaction/TransactionPipelining.java": {
            "RackRules.of(metadata).applies(Rule.TRANSACTION_PIPELINING)": (
                "Rule.TRANSACTION_PIPELINING.isAvailable(RackRules.of(metadata).level())"
            )
        },
        sources / "transaction/EarlyAppends.java": {"rate.mark();": f"rate.mark(); {_record_use(TRANSACTIONS)}"},
    }


def _by_level(rule: str) -> str:
    return f"{rule}.isAvailable(rules.level())"


def _record_use(feature: str) -> str:
    return f'new java.io.File(System.getProperty("{USED_FOLDER}"), "{feature}").mkdirs();'
