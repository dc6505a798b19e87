"""Predictions of kafka-racks.sh for clusters, topics and losses drawn by seed, beside the real losses."""

from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import partial
from typing import Any

from ducktape.mark import matrix

from harness.common.seeds import first_seed
from harness.common.wait import Pending, WaitTimeout, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks
from harness.faults.new_disk import disk_replaced
from harness.faults.power import power_cut
from harness.faults.process import How
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.drawn_losses import (
    AnswerCounts,
    DrawnCluster,
    DrawnDataLoss,
    DrawnLoss,
    DrawnTopic,
    draw,
    draw_data_loss,
    suffers,
    touched,
)
from system_tests.lib.electable_set import topics_with_set
from system_tests.lib.kafka_racks import ask
from system_tests.lib.taken_away import brokers_away

RECORDS = 3
MODES = {"acksAll": "all", "acksMinInsyncReplicas": acks.QUORUM}
SECONDS = 120.0
SETTLED_S = 15.0
# A prediction holds only for the ISR that it was made with, so a brief stall must not change the ISR.
SETTINGS = {**acks.CALM, **TIMEOUTS_ONLY}


@dataclass(frozen=True)
class Play:
    """One running cluster: what was drawn, what was sent with acks=all by topic, and the answers so far."""

    kafka: KafkaRacks
    drawn: DrawnCluster
    sent: dict[str, list[Acks]]
    answers: AnswerCounts


class DrawnPredictions(RackTest):
    """Three losses of processes in each cluster, or one loss of data. The controller is not taken away."""

    def test_six_losses_are_as_predicted(self) -> None:
        """No answer of what-if, ok-to-stop and preflight is wrong in the unsafe direction."""
        self.play(range(2))

    @matrix(first=[2, 5, 8, 11])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_further_losses_are_as_predicted(self, first: int) -> None:
        """The same for nine more each: together with the six above 42 losses."""
        self.play(range(first, first + 3))

    def test_power_cuts_and_replaced_disks_are_as_predicted(self) -> None:
        """No topic loses a record that what-if --unclean or status called safe, although some topics lose records."""
        answers = AnswerCounts()
        lost = 0
        for drawn in map(draw, range(4)):
            with self.racks(
                self.spec(drawn.spec, settings=SETTINGS), [expect.REPLICAS_REFUSED, *outages.NEW_DISK], shared=False
            ) as kafka:
                play = self.with_topics(kafka, drawn, answers)
                lost += self.lose_data(play, draw_data_loss(drawn))
        self.judge(answers)
        assert lost, "no topic lost a record, so no answer about safety could have been wrong"

    def play(self, seeds: Iterable[int]) -> None:
        """All losses of the clusters of these seeds."""
        answers = AnswerCounts()
        for seed in seeds:
            self.cluster(draw(first_seed() + seed), answers)
        self.judge(answers)

    def with_topics(self, kafka: KafkaRacks, drawn: DrawnCluster, answers: AnswerCounts) -> Play:
        """Creates the drawn topics."""
        topics = self.topics(kafka)
        for topic in drawn.topics:
            topics.create(topic.name, [topic.replicas], **topic.settings)
        return Play(kafka, drawn, {topic.name: [] for topic in drawn.topics}, answers)

    def judge(self, answers: AnswerCounts) -> None:
        """Pessimistic answers are noted, unsafe ones are failures."""
        self.run.event("note", "predictions", "point", answers.as_dict())
        self.logger.info("predictions: %s; pessimistic: %s", answers.as_dict(), answers.pessimistic)
        assert not answers.unsafe, (
            f"{len(answers.unsafe)} of {answers.total} answers are wrong in the unsafe direction: {answers.unsafe}"
        )
        assert answers.right > answers.total / 2, f"too few answers that are known: {answers.as_dict()}"

    def cluster(self, drawn: DrawnCluster, answers: AnswerCounts) -> None:
        """One cluster: what a setting would refuse, then each loss."""
        with self.racks(self.spec(drawn.spec, settings=SETTINGS), [expect.REPLICAS_REFUSED]) as kafka:
            play = self.with_topics(kafka, drawn, answers)
            self.preflight(play)
            for number, loss in enumerate(drawn.losses):
                with self.without(play, loss.down, frozenset()):
                    check = self.stopped if loss.how == "stop" else self.lost
                    check(play, loss, f"{drawn.seed}-{number}")
            for topic in drawn.topics:
                # Each loss is one of processes: what acks=all acknowledged is safe
                expect.once_each(play.sent[topic.name], self.read(kafka, topic.name))

    def lose_data(self, play: Play, drawn: DrawnDataLoss) -> int:
        """Compares what-if --unclean and status with the records that survive; returns the number of lost records."""
        kafka, loss = play.kafka, drawn.loss
        for topic in play.drawn.topics:
            self.served(play, f"data-{play.drawn.seed}-{topic.name}", topic)
        with self.without(play, loss.down, frozenset()):
            for topic in touched(play.drawn.topics, loss.down):
                self.served(play, f"behind-{play.drawn.seed}-{topic.name}", topic)  # the absent replica falls behind
            (scenario,) = ask(kafka, "what-if", "--lose", loss.what, "--unclean")[1]["scenarios"]
            tolerated = data_racks(kafka)
            fault: Callable[..., AbstractContextManager[list[str]]] = (
                disk_replaced if drawn.disks == "replaced" else partial(power_cut, flushed_too=True)
            )
            with fault(kafka.kafka, [kafka.broker(b).name for b in sorted(loss.brokers)], events=self.run):
                wait_for("the brokers to be fenced", lambda: are_fenced(kafka, loss.brokers), SECONDS)
                for predicted in scenario["partitions"]:
                    served = partition(kafka, predicted["topic"]).leader >= 0
                    play.answers.evaluate(predicted["readable"], served, f"{play.drawn}, {drawn}: {predicted}")
                leaderless = {p["topic"] for p in scenario["partitions"] if partition(kafka, p["topic"]).leader < 0}
                assert {p["topic"] for p in ask(kafka, "recover")[1]["partitions"]} == leaderless
                assert not any(racks for topic, racks in data_racks(kafka).items() if topic in leaderless)
        lost_racks = sum(not loss.brokers.isdisjoint(brokers) for brokers in play.drawn.racks.values())
        lost = 0
        for predicted in scenario["partitions"]:
            name = predicted["topic"]
            acknowledged = {(r["producer"], r["seq"]) for sent in play.sent[name] for r in sent.ok}
            missing = acknowledged - {(r["producer"], r["seq"]) for r in self.read(kafka, name)}
            text = f"{play.drawn}, {drawn}: {predicted}, {len(missing)} of {len(acknowledged)} records are lost"
            assert not missing or predicted["safe"]["acksAll"] != "yes", text
            assert not missing or lost_racks > tolerated[name], f"status allowed {tolerated[name]} racks: {text}"
            if acknowledged:
                play.answers.evaluate(predicted["safe"]["acksAll"], not missing, text)
            lost += len(missing)
        return lost

    def lost(self, play: Play, loss: DrawnLoss, name: str) -> None:
        """Asks what-if for each topic, then kills the brokers."""
        had_set = topics_with_set(play.kafka)
        _, answer = ask(play.kafka, "what-if", "--lose", loss.what)
        (scenario,) = answer["scenarios"]
        assert set(scenario["lost"]["brokers"]) >= loss.brokers, scenario
        with self.without(play, loss.brokers, loss.down):
            for predicted in scenario["partitions"]:
                topic = predicted["topic"]
                now = partition(play.kafka, topic)
                text = f"{play.drawn}, {loss}: {predicted}, observed {now}"
                # An idle electable set can end between the question and the loss. More replicas may then lead.
                is_outdated = predicted["leader"] != now.leader
                assert not is_outdated or topic in had_set - topics_with_set(play.kafka), text
                served = now.leader >= 0
                assert is_outdated or not served or set(predicted["isr"]) == set(now.isr), text
                play.answers.evaluate(predicted["readable"], served, f"readable: {text}")
                play.answers.evaluate(predicted["electable"], served, f"electable: {text}")
                assert predicted["safe"]["acksAll"] == "yes", text
                for key, mode in MODES.items():
                    error = (
                        self.try_all(play, f"lost-{name}-{mode[:3]}-{topic}", topic, mode) if served else "no leader"
                    )
                    play.answers.evaluate(
                        predicted["writable"][key], not error, f"{key} ended with {error or 'OK'}: {text}"
                    )
                    if served and not is_outdated and predicted["writable"][key] != "unknown":
                        assert predicted["refusal"] == (error or None), f"{key} ended with {error or 'OK'}: {text}"

    def stopped(self, play: Play, loss: DrawnLoss, name: str) -> None:
        """ok-to-stop, then the brokers are shut down: a topic suffers that loses what it had before."""
        concerned = touched(play.drawn.topics, loss.brokers)
        before = {t.name: self.served(play, f"before-{name}-{t.name}", t) for t in concerned}
        code, answer = ask(play.kafka, "ok-to-stop", *map(str, sorted(loss.brokers)))
        assert (code == 0) == (answer["answer"] == "yes"), answer
        obstacles = {o["topic"]: o["answer"] for o in answer["obstacles"]}
        with self.without(play, loss.brokers, loss.down, how="stop"):
            for topic in concerned:
                after = self.served(play, f"stopped-{name}-{topic.name}", topic)
                observed = f"{topic.name} {before[topic.name]} then {after}"
                text = f"{play.drawn}, {loss}: {observed}, obstacles {answer['obstacles']}"
                # Where writes were refused already a further loss is an obstacle, and nothing shows it
                if before[topic.name]["writable"] or topic.name not in obstacles:
                    play.answers.evaluate(
                        obstacles.get(topic.name, "yes"), not suffers(before[topic.name], after), text
                    )

    def preflight(self, play: Play) -> None:
        """Asks what a cluster default would refuse, then sets it for a while."""
        setting = f"min.insync.racks={play.drawn.min_racks}"
        _, answer = ask(play.kafka, "preflight", "--set", setting)
        predicted = {t["topic"]: t for t in answer["topics"]}
        default = ("kafka-configs.sh", "--alter", "--entity-type", "brokers", "--entity-default")
        play.kafka.tool(*default, "--add-config", setting)
        for topic in play.drawn.topics:
            if topic.follows_default:
                document = predicted[topic.name]
                refused = bool(document["refusingNow"] or document["refusingMore"])
                text = f"{setting} in {play.drawn}: {document}"
                play.answers.evaluate("no" if refused else "yes", self.settled(play.kafka, topic, not refused), text)
        play.kafka.tool(*default, "--add-config", "min.insync.racks=1")

    def settled(self, kafka: KafkaRacks, topic: DrawnTopic, taken: bool) -> bool:
        """True if writes are taken, asked until that is as expected, or for as long as brokers may need to know it."""
        tried = 0

        def probe() -> bool | Pending:
            nonlocal tried
            tried += 1
            result = self.produce(kafka, f"default-{topic.name}-{tried}", topic.name, RECORDS, acks="all", retries=0)
            return {error for error, _ in result.counts} == {"OK"} or Pending("refused")

        if taken:
            try:
                return wait_for("the default to be known", probe, SETTLED_S)
            except WaitTimeout:
                return False
        try:
            wait_for("the default to be known", lambda: probe() is not True or Pending("taken"), SETTLED_S)
        except WaitTimeout:
            return True
        return False

    def served(self, play: Play, name: str, topic: DrawnTopic) -> dict[str, bool]:
        """Tries whether a topic is readable and writable now."""
        readable = partition(play.kafka, topic.name).leader >= 0
        return {"readable": readable, "writable": readable and not self.try_all(play, name, topic.name, "all")}

    def try_all(self, play: Play, name: str, topic: str, mode: str) -> str:
        """Sends some records, each tried once. Returns the error that all of them got, or nothing."""
        result, error = self.try_once(play.kafka, name, topic, RECORDS, mode)
        if mode == "all":
            play.sent[topic].append(result)
        return error

    def without(
        self, play: Play, brokers: frozenset[int], down: frozenset[int], how: How = "kill"
    ) -> AbstractContextManager[None]:
        """Takes brokers away, where `down` are already, for the time of a block."""
        replicas = {topic.name: topic.replicas for topic in play.drawn.topics}
        return brokers_away(play.kafka, replicas, brokers, down, self.run, SECONDS, how)


def data_racks(kafka: KafkaRacks) -> dict[str, int]:
    """The number of racks that each topic can lose without losing data, according to status."""
    return {t["topic"]: t["maxRackFailures"]["withoutLosingData"] for t in ask(kafka, "status")[1]["topics"]}


def are_fenced(kafka: KafkaRacks, brokers: frozenset[int]) -> bool | Pending:
    """True once none of these brokers is in the metadata that clients get."""
    listed = brokers.intersection(kafka.kafka.view().racks)
    return not listed or Pending(f"brokers {sorted(listed)} are still listed")


def partition(kafka: KafkaRacks, topic: str) -> Any:
    """The topic's only partition, as brokers know it."""
    return next(p for p in kafka.kafka.view().partitions if p.topic == topic)
