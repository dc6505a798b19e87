"""The relay works over SASL_SSL, and serves only users with ClusterAction."""

import struct
from pathlib import Path
from typing import Any

from confluent_kafka.admin import AclOperation, ResourceType  # type: ignore[attr-defined]  # exported without saying so

from harness.cluster.security import client_properties, password
from harness.cluster.server_properties import SECRETS, to_text
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import outages, permissions, values
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.wire import fetch_with_fields
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import ON, RelayTest, Trials, log_bytes, wait_equal

ALL = [1, 2, 3]
LEADER, RELAY, MATE = "a1", "b1", "b2"  # Each broker logs in as the user of its name.
READER = "reader"
REPLICA_STATE_TAG, COPY_TAG = 1, 10_015
LARGEST = 2**31 - 1


class SecuredRelay(RelayTest):
    """The mate is a super user only on the leader, so without an ACL it may fetch there, but not copy."""

    def test_a_copy_needs_cluster_action(self) -> dict[str, Any]:
        """A client that may read the topic gets no copy, even if it names itself as a replica."""
        spec = self.cluster("a:1,b:2", ON, users=[LEADER, RELAY, MATE, READER])
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            acls = [permissions.cluster_action(broker) for broker in (LEADER, RELAY)]
            permissions.create(kafka, [*acls, permissions.topic_acl(READER, "*", AclOperation.READ)])
            _replicate_securely(kafka)
            trials, mate = Trials(self, kafka, "b"), kafka.node(MATE)
            with trials.trial("missing ACL", relayed=False):
                trials.load("orders", [ALL])
                meters.wait_unserved(kafka, MATE, RELAY)
                assert meters.traffic(mate).relayed == 0
            with trials.trial("ACL granted"):
                permissions.create(kafka, [permissions.cluster_action(MATE)])
            with trials.trial("clients ask for copies"):
                self._ask_for_copies(kafka)
            trials.expect_no_fallback("clients ask for copies")
            with trials.trial("ACL withdrawn", relayed=False):
                permissions.create(kafka, [permissions.denied_prefix(MATE, "kafka-cluster", ResourceType.BROKER)])
                wait_for("the relay to refuse", lambda: meters.fallbacks(mate)["refused"], SECONDS, every=1)
            return trials.finish()

    def _ask_for_copies(self, kafka: KafkaRacks) -> None:
        self.topics(kafka).create("secret", [ALL], **TWO_RACKS)
        (secret,) = values.write(kafka, "secret", "confidential", 1)
        wait_equal(kafka, "secret-0", ALL)
        log, topic_id = log_bytes(kafka.node(RELAY), "secret-0"), self.topics(kafka).id("secret").bytes

        def ask(user: str, replica: int, offset: int = 0, end: int = 1, size: int = len(log)) -> tuple[int, bytes]:
            ranges = struct.pack(">bH16siqqi", 0, 1, topic_id, 0, offset, end, size)
            state = struct.pack(">iqb", replica, -1, 0)
            return fetch_with_fields(kafka.kafka, user, RELAY, {REPLICA_STATE_TAG: state, COPY_TAG: ranges})

        error, response = ask(MATE, 3)
        assert error == 0 and log in response, f"a broker got error {error} and {response!r}"
        for replica in (-1, 3):
            _, response = ask(READER, replica)
            assert secret.encode() not in response, f"a reader with the replica id {replica} got the record"
        # The heap has 256 MB, and an exception would be an error in the relay's log.
        for offset, end, size in ((0, 1, LARGEST), (0, 1, -1), (0, 1, 0), (-1, 1, 100), (5, 1, 100), (0, 2**62, 100)):
            assert len(ask(MATE, 3, offset, end, size)[1]) < len(log) + 200, (offset, end, size)


def _replicate_securely(kafka: KafkaRacks) -> None:
    """Restarts the brokers with SASL_SSL between them. Later lines of server.properties replace earlier ones."""
    kafka.kafka.stop("brokers")
    for broker in kafka.kafka.select("brokers"):
        client = client_properties(kafka.kafka.folder, broker.name)
        secrets = Path(broker.host.root, SECRETS)
        logins = secrets.read_text().strip().removesuffix(";")
        own = f'username="{broker.name}" password="{password(kafka.kafka.folder, broker.name)}"'
        secrets.write_text(f"{logins} {own};\n")
        settings = {name: value for name, value in client.items() if name.startswith("ssl.")} | {
            "inter.broker.listener.name": "SECURE",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "sasl.enabled.mechanisms": "PLAIN",
        }
        if broker.name == LEADER:
            settings["super.users"] = f"User:ANONYMOUS;User:{MATE}"
        broker.host.write(broker.properties_file, broker.host.read(broker.properties_file) + to_text(settings))
    kafka.kafka.start("brokers")
