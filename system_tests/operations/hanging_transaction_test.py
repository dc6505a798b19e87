"""A hanging transaction is reported by status and by an alert, and is aborted as the runbook says."""

import json
import time
from typing import Any

from confluent_kafka.admin import AclOperation, ResourceType  # type: ignore[attr-defined]  # exported without saying so

from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import permissions, printed, transactions, wire
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS
from system_tests.lib.prometheus import Prometheus, needs_prometheus
from system_tests.lib.site_operator import SCRIPT

# Without the verification, a broker accepts a record of a transaction that its coordinator does not know.
SETTINGS = TIMEOUTS_ONLY | PATIENT | {"transaction.partition.verification.enable": "false"}
USERS = ["basic", "partial", "full"]
HOUR_MS = 3_600_000


class HangingTransaction(RackTest):
    """`basic` has only the ACLs of the table. `full` may see all transactions, and `partial` all but the legal one."""

    @needs_prometheus
    def test_it_is_reported_and_aborted_and_a_legal_one_is_left_alone(self) -> None:
        """The legal transaction is open throughout, and ends up behind the hanging one in `orders`."""
        with self.racks(self.spec("a:1", users=USERS, settings=SETTINGS), shared=False) as kafka:
            self.kafka, broker = kafka, kafka.node("a1")
            self.allow_users()
            for topic in ("orders", "payments"):
                self.topics(kafka).create(topic, [[1]])
            prometheus = Prometheus(self.test_context, kafka)
            prometheus.start()
            legal = transactions.begun(kafka, "legal", "payments")
            assert self.status("full", 0) == ([], "")
            assert "payments-0 were not checked" in self.status("partial", 0)[1]
            prometheus.wait_values('kafka_cluster_Partition_LastStableOffsetLag{topic="payments"}', {"1"})
            prometheus.wait_firing()

            producer, long_ago = wire.new_producer_id(kafka.bootstrap), int(time.time() * 1000) - HOUR_MS
            assert wire.produce_sequence(kafka.bootstrap, "orders", producer, 0, "lost", long_ago) == (0, 0)
            legal.produce("orders", b"value")
            assert legal.flush(SECONDS) == 0
            hanging = {"topic": "orders", "partition": 0, "producerId": producer, "startOffset": 0}
            assert self.status("full", 1) == ([hanging], "")
            found, warning = self.status("basic", 3)
            assert not found and "may hang in orders-0," in warning and "READ" in warning, warning
            prometheus.wait_firing("RackspanTransactionHangs a")

            said = kafka.try_tool(SCRIPT, "status")
            assert said.code == 1, said
            _head, row = printed.run(broker, said.out, "find-hanging").splitlines()
            topic, partition, listed, _epoch, _coordinator_epoch, offset, *_ = row.split()
            assert (topic, partition, int(listed)) == ("orders", "0", producer), row
            page = printed.page("outage.md", kafka.bootstrap).replace("my-topic", topic).replace("OFFSET", offset)
            printed.run(broker, page, " abort ")

            assert self.status("full", 0) == ([], "")
            assert transactions.ended(legal, SECONDS) == ""
            assert [row["offset"] for row in transactions.expect_committed(self, kafka, "orders", 1)] == [1]
            transactions.expect_committed(self, kafka, "payments", 1)
            prometheus.wait_firing()
            prometheus.end()

    def allow_users(self) -> None:
        """Creates the ACLs."""
        acls = [acl for user in USERS for acl in permissions.documented(user, "status")]
        for user in ("partial", "full"):
            acls += [permissions.topic_acl(user, "*", AclOperation.READ), permissions.all_transactional_ids(user)]
        acls.append(permissions.denied_prefix("partial", "leg", ResourceType.TRANSACTIONAL_ID))
        permissions.create(self.kafka, acls)

    def status(self, user: str, code: int) -> tuple[list[dict[str, Any]], str]:
        """The hanging transactions, and the warning about unchecked ones, of a run that must have this exit code."""
        done = self.kafka.as_user(user, SCRIPT, "status", "-o", "json", seconds=SECONDS)
        assert done.code == code and "ERROR" not in done.err, done
        document = json.loads(done.out)
        texts = [each["text"] for each in document["warnings"] if each["kind"] == "unchecked-transactions"]
        return document["hangingTransactions"], "".join(texts)
