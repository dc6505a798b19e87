"""Single runs of the autopilot by a user who has exactly the documented permissions."""

import re

from harness.admin.topics import MIN_RACKS
from harness.common.wait import wait_for
from harness.faults.process import nodes_down
from system_tests.lib import permissions
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.site_operator import PAGE, SCRIPT, Operator, wait_leaders

USER, TOPIC = "autopilot", "orders"


class Policy(RackTest):
    """One broker in each site, and the policy of docs/operations/two-sites.md with short periods."""

    def test_leaders_drain_degrade_and_restore(self) -> None:
        """The autopilot moves leaders to site a, except while an operator has drained it."""
        spec = self.spec("a:1,b:1", users=[USER], settings={**PATIENT, "broker.early.fencing.enable": False})
        with self.racks(spec, shared=False) as kafka:
            permissions.create(kafka, permissions.documented(USER, "autopilot", [TOPIC]))
            a, topics = Operator(kafka, "a1"), self.topics(kafka)
            topics.create(TOPIC, [[1, 2], [2, 1]], **TWO_SITES)
            (text,) = re.findall(r"```yaml\n(.*?)```", PAGE.read_text(), re.S)
            a.write_policy(text)
            preview = a.expect(0, *a.documented("autopilot"))
            assert "move orders-1" in preview and "select orders: by degrade rule 1" in preview, preview
            wait_leaders(kafka, TOPIC, [1, 2])
            policy = self.folder / "policy.yaml"
            policy.write_text(re.sub("30s|5m", "2s", text))

            def once() -> str:
                done = kafka.as_user(USER, SCRIPT, "autopilot", "--policy", str(policy), "--once", seconds=SECONDS)
                self.logger.info(done.out)
                assert done.code == 0, done
                return done.out

            drain = ("drain", "--rack", "a", "--wait", "60", "--state-file", a.path("drain.json"))
            a.expect(0, *drain)
            assert "drained broker 1" in once()
            wait_leaders(kafka, TOPIC, [2, 2])
            a.expect(0, *drain, "--undo")
            wait_for("the autopilot to move a leader", lambda: "move orders-1" in once(), SECONDS)
            wait_leaders(kafka, TOPIC, [1, 1])
            with nodes_down(kafka.kafka, "b1", how="stop", events=self.run):
                kafka.wait_in_sync(TOPIC, {1}, SECONDS)
                assert "degrade orders" in once()
                a.wait(0, f"by User:{USER}", "status")
            kafka.wait_in_sync(TOPIC, seconds=SECONDS)
            wait_for("the autopilot to restore", lambda: "restore orders" in once(), SECONDS)
            wait_for("the restore", lambda: topics.own(TOPIC, MIN_RACKS) == "2", SECONDS)
