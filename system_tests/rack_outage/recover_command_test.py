"""kafka-racks.sh recover lists partitions without a leader, and elects the longest logs only on request."""

from typing import Any

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.new_disk import replace_disk
from system_tests.lib import expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask

SECONDS = 90.0
REPLICATED, ALONE = 20, 10
ELECT = ("--elect", "--accept-data-loss")
FINDINGS = {
    "behind": "loss-possible",
    "patient": "loss-possible",
    "emptied": "empty-disk",
    "plain": "loss-possible",
}


class RecoverCommand(RackTest):
    """Broker 2 has the only complete replicas and is down. Broker 3 is behind, and broker 1 has a new disk."""

    def test_only_the_requested_elections_happen(self) -> None:
        """A partition that is elected loses what the command announced; one that waits for broker 2 loses nothing."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=PATIENT), outages.NEW_DISK, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create("behind", [[2, 1, 3]], min_insync_replicas=1, min_insync_racks=2)
            topics.create("patient", [[2, 3]], min_insync_replicas=1, min_insync_racks=2)
            topics.create("emptied", [[2, 1]], min_insync_replicas=1, min_insync_racks=2)
            topics.create("plain", [[2, 3]], min_insync_replicas=1)
            sent = {t: [self.produce(kafka, t, t, REPLICATED)] for t in FINDINGS}
            kafka.kafka.stop(["a1", "c1"])
            replace_disk(kafka.node("a1"))
            code, answer = ask(kafka, "degrade", "behind", "patient", "--to", "1", "--for", "1h", "--reason", "test")
            assert code == 0, answer
            for topic in ("behind", "patient"):
                sent[topic].append(self.produce(kafka, f"{topic}-alone", topic, ALONE))
                expect.all_acknowledged(sent[topic][-1], ALONE)
            kafka.kafka.kill("b1")
            kafka.kafka.start(["a1", "c1"])

            check_report(kafka)
            check_elections(kafka)

            kafka.kafka.start("b1")
            kafka.kafka.wait_in_sync(SECONDS)
            assert ask(kafka, "recover")[0] == 0
            expect.once_each(sent["patient"], self.read(kafka, "patient"))
            survivors = self.read(kafka, "behind")
            expect.once_each(sent["behind"][:1], survivors)
            assert len(survivors) == REPLICATED
            code, ledger = ask(kafka, "ledger")
            truncated = [(r["topic"], r["truncatedAt"]) for r in ledger["ranges"] if r["truncatedAt"] is not None]
            assert (code, truncated) == (1, [("behind", REPLICATED)]), ledger


def check_report(kafka: KafkaRacks) -> None:
    """recover shows each log, and status counts no rack as having a complete copy."""

    def reported() -> dict[str, dict[str, Any]] | Pending:
        found = recover(kafka)
        findings = {topic: partition["finding"] for topic, partition in found.items()}
        return found if findings == FINDINGS else Pending(str(findings))

    behind = wait_for("the running replicas to report their logs", reported, SECONDS)["behind"]
    logs = [(replica["broker"], replica["disk"], replica["logEnd"]) for replica in behind["replicas"]]
    assert logs == [(2, "absent", None), (1, "new", 0), (3, "intact", REPLICATED)], behind
    assert (behind["awaited"], behind["candidate"]) == ([2], 3), behind
    code, status = ask(kafka, "status")
    assert code == 1, status
    assert {(t["withoutLeader"], t["maxRackFailures"]["withoutLosingData"]) for t in status["topics"]} == {(1, 0)}
    missing = kafka.try_tool("kafka-racks.sh", "recover", "--topic", "behind", "--partition", "1")
    assert missing.code == 2 and "has no partition 1" in missing.err, missing


def check_elections(kafka: KafkaRacks) -> None:
    """Each election needs its flags, and only the selected partitions are elected."""
    planned = recover(kafka, *ELECT, "--dry-run")
    assert {t for t, partition in planned.items() if partition["action"] != "would-elect"} == {"emptied"}
    done = recover(kafka, "--topic", "behind", "--topic", "emptied", "--topic", "plain", *ELECT)
    assert {topic: (partition["action"], partition["leader"]) for topic, partition in done.items()} == {
        "behind": ("elected", 3),
        "emptied": ("skipped", None),
        "plain": ("elected", 3),
    }, done
    text = kafka.tool(
        "kafka-racks.sh", "recover", "--topic", "emptied", "--partition", "0", *ELECT, "--allow-empty-disk"
    )
    assert "Broker 1 has a new, EMPTY disk" in text and "ALL records on broker 2" in text, text
    assert set(recover(kafka)) == {"patient"}


def recover(kafka: KafkaRacks, *options: str) -> dict[str, dict[str, Any]]:
    """The partitions that the command lists, by topic."""
    return {partition["topic"]: partition for partition in ask(kafka, "recover", *options)[1]["partitions"]}
