"""A replica with deleted segments or a corrupt batch spreads nothing, and copies the records again."""

from functools import partial

from ducktape.mark import matrix

from harness.admin.reassignment import lead
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.power import SEGMENT_LIST
from system_tests.lib import acks, outages, values
from system_tests.lib.base import RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.kafka_racks import ask
from system_tests.lib.outages import SECONDS

_SEGMENT_BYTES = 100  # A segment has one record.
_STOPPED = {"start": "rm start-0/*0[01].*", "middle": "rm middle-0/*02.*", "keys": "truncate --size=10 keys-0/*01.log"}
_UNLISTED = {
    "first": f"rm first-0/*0[01].* first-0/{SEGMENT_LIST}",
    "inner": f"rm inner-0/*02.* inner-0/{SEGMENT_LIST}",
}
_RUNNING = {"open": "rm open-0/*0[03].*", "folder": "rm -r folder-0"}
_CORRUPT = "printf x | dd of=corrupt-0/00000000000000000002.log bs=1 seek=66 conv=notrunc"


class DamagedLogs(RackTest):
    """Three racks with a broker each. Broker 1 is damaged, and is the preferred leader."""

    @matrix(others=["rackspan", "stock"])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_records_are_copied_again(self, others: str) -> None:
        """Beside stock brokers and a stock controller, the cluster is at level 0."""
        nodes = {"a1": {"distribution": "rackspan"}}
        spec = self.spec("a:1,b:1,c:1", distribution=others, settings=acks.CALM, nodes=nodes)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            logs = self._write(kafka)
            node = kafka.node("a1")

            values.in_data_dir(node, " && ".join(_RUNNING.values()))
            restored = "find open-0 folder-0 -name '*0[03].log' -size +0 2>/dev/null | wc -l"
            wait_for("the open files", lambda: values.in_data_dir(node, restored).strip() == "4", SECONDS)

            values.in_data_dir(node, _CORRUPT)
            wait_for("the broker to check that batch", partial(self._is_refused, kafka), SECONDS)
            wait_for("broker 2 to lead", partial(is_led, kafka, "corrupt", 2), SECONDS)
            kafka.kafka.wait_in_sync(SECONDS)

            kafka.kafka.stop("a1")
            values.in_data_dir(node, " && ".join([*_STOPPED.values(), *_UNLISTED.values(), "rm single-0/*02.*"]))
            kafka.kafka.start("a1")
            kafka.kafka.wait_in_sync(SECONDS)
            for topic in logs:
                lead(kafka.kafka, topic, [0], SECONDS)
            del logs["single"][2]
            values.expect_logs(kafka, logs)
            assert kafka.logged("a1", "single-0 has lost at offsets 2 to 2 are gone")
            assert len(kafka.logged("a1", "are gone", ["server.log"])) == 1
            if others == "rackspan":
                texts = [each["text"] for each in ask(kafka, "status")[1]["warnings"] if each["kind"] == "lost-records"]
                assert len(texts) == 1 and "Broker 1 has lost records in single-0 (offsets 2 to 2)" in texts[0], texts

            kafka.kafka.stop("a1")
            del logs["single"]
            values.expect_logs(kafka, logs)

    def _write(self, kafka: KafkaRacks) -> dict[str, list[str]]:
        logs = {}
        for topic in (*_STOPPED, *_UNLISTED, *_RUNNING, "corrupt", "single"):
            replicas = [1] if topic == "single" else [1, 2, 3]
            policy = "compact" if topic == "keys" else "delete"
            settings = {"internal_segment_bytes": _SEGMENT_BYTES, "min_insync_replicas": min(2, len(replicas))}
            self.topics(kafka).create(topic, [replicas], cleanup_policy=policy, **settings)
            logs[topic] = [values.write(kafka, topic, f"v{n}", 1, key=str(n))[0] for n in range(5)]
        return logs

    def _is_refused(self, kafka: KafkaRacks) -> bool:
        """A broker trusts the batches of the last seconds, and this consumer checks none."""
        values.read(kafka, "corrupt")
        return bool(kafka.logged("a1", "gives up the leadership of corrupt-0"))
