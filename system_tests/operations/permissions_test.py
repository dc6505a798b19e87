"""The verbs of kafka-racks.sh for users who have the documented ACLs, on all topics or only on some."""

import json
from typing import Any

from confluent_kafka.admin import AclOperation  # type: ignore[attr-defined]  # exported without saying so

from harness.admin.topics import MIN_RACKS
from harness.faults.process import nodes_down
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import permissions
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.site_operator import SCRIPT

VERBS = ("status", "degrade", "drain", "preflight", "recover", "verify")  # Each is also the name of a user.
TEAM = "team"
DEGRADE = ("--to", "1", "--for", "1h", "--reason", "a test")
ASSIGNMENT = [[1, 2]]


class Permissions(RackTest):
    """The user `team` may do everything, but only to the topic `orders`."""

    def test_documented_and_partial_permissions(self) -> None:
        """The documented ACLs are enough. With fewer, a verb works on the other topics and does not report success."""
        spec = self.spec("a:1,b:1", users=[*VERBS, TEAM], settings=TIMEOUTS_ONLY | PATIENT)
        with self.racks(spec, shared=False) as kafka:
            self.kafka = kafka
            acls = [acl for verb in VERBS for acl in permissions.documented(verb, verb)]
            acls += [acl for verb in VERBS for acl in permissions.documented(TEAM, verb, ["orders"])]
            acls += [permissions.topic_acl("*", "public", AclOperation.READ)]
            permissions.create(kafka, acls)
            topics = self.topics(kafka)
            topics.create("orders", ASSIGNMENT, **TWO_SITES)
            self.ask(TEAM, 0, "status")  # The ACLs could hide topics, but there is none.
            for name in ("public", "secret"):
                topics.create(name, ASSIGNMENT, **TWO_SITES)
            self.with_documented_acls()
            self.with_one_topic()
            permissions.create(kafka, [permissions.denied_prefix("status", "sec")])
            with nodes_down(kafka.kafka, "b1", how="stop", events=self.run):
                found = self.document("status", 3, "ledger")
                assert (found["unreadableTopics"], found["mayHideTopics"]) == (["secret"], True), found
            kafka.wait_in_sync("orders", seconds=SECONDS)

    def with_documented_acls(self) -> None:
        """Each verb succeeds without a warning."""
        state = ("--state-file", str(self.folder / "drain.json"), "--wait", "60")
        for user, *command in (
            ("status", "status"),
            ("status", "traffic", "--for", "1s"),
            ("verify", "verify"),
            ("recover", "recover", "--elect", "--accept-data-loss"),
            ("preflight", "preflight", "--level", "2"),
            ("degrade", "degrade", "secret", *DEGRADE),
            ("degrade", "restore", "--all"),
            ("drain", "drain", "1", *state),
            ("drain", "drain", "--undo", *state),
        ):
            said = self.ask(user, 0, *command)
            assert "ACL" not in said and "ALTER" not in said, said

    def with_one_topic(self) -> None:
        """`public` is listed but has unreadable settings, and `secret` is not listed."""
        topics = self.topics(self.kafka)
        status = self.document(TEAM, 3, "status")
        assert [topic["topic"] for topic in status["topics"]] == ["orders"], status
        assert (status["unreadableTopics"], status["mayHideTopics"]) == (["public", "secret"], False), status
        verified = self.document(TEAM, 3, "verify")
        assert (verified["partitions"], verified["unreadableTopics"]) == (1, ["public", "secret"]), verified
        traffic = self.document(TEAM, 3, "traffic", "--for", "1s")
        assert [topic["topic"] for topic in traffic["topics"]] == ["orders"], traffic
        self.ask(TEAM, 0, "ledger", "orders")
        assert "No leader was elected" in self.ask(TEAM, 3, "recover", "--elect", "--accept-data-loss")
        assert "Nothing was removed" in self.ask(TEAM, 3, "preflight", "--level", "0", "--remove")
        assert topics.own("orders", MIN_RACKS) == "2"
        said = self.ask(TEAM, 3, "degrade", "orders", "secret", *DEGRADE)
        assert "Degraded 1 topic" in said and "may not read topic secret" in said, said
        assert "Restored 1 topic" in self.ask(TEAM, 3, "restore", "--all")

    def ask(self, user: str, code: int, *command: str) -> str:
        """Returns the output and the errors of a verb that must exit with this code."""
        done = self.kafka.as_user(user, SCRIPT, *command, seconds=SECONDS)
        self.logger.info("%s: %s\n%s%s", user, command, done.out, done.err)
        assert done.code == code, (user, command, done)
        return done.out if "json" in command else done.out + done.err

    def document(self, user: str, code: int, *command: str) -> dict[str, Any]:
        """Returns the JSON output of a verb whose answer must be unknown."""
        found: dict[str, Any] = json.loads(self.ask(user, code, *command, "-o", "json"))
        assert found["answer"] == "unknown", found
        return found
