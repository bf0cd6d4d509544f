"""Each rule cites the changelog, accepts an example, and refuses its neighbours."""

import os
import re
import unittest
from pathlib import Path

from difference import ABSENT, Difference
from intended import RULES
from program import parse_program
from rules import Rule, rule_for, uncited

# `STEPS | OBSERVATION | PREVIOUS | CURRENT`, and replacements that each make it undeclared.
EXAMPLES: dict[str, list[tuple[str, str]]] = {
    "OffsetStore.commit metadata=m1; Consumer.poll; observe | stored[g][a-0].metadata |  | m1": [
        (" | m1", " | m2"),
        (" |  | m1", " | m1 | "),
        ("Consumer.poll", "exit"),
        ("].metadata", "].offset"),
    ],
    "Consumer.seek offset=2; Consumer.poll; Consumer.seek; observe | stored[g].offset | 2 | 0": [
        ("| 0", "| 3"),
        ("poll;", "poll; Consumer.commit;"),
        ("Consumer.seek;", ""),
    ],
    "Store.open; exit; Backend.open a.config.retention.ms=60; observe"
    " | settings[a-0].retention.ms | -1 | 60": [
        ("Store.open", "Store.open config.retention.ms=-1"),
        ("| 60", "| 6"),
        ("| -1", "| 900"),
        ("[a-0]", "[b-0]"),
        ("retention", "segment"),
    ],
    "Backend.open maintenance=true a.partitions=2; exit; Backend.open a.config.retention.ms=60;"
    " observe | settings[a-1].retention.ms | -1 | 60": [
        (" maintenance=true", ""),
        ("a.partitions", "b.partitions"),
        ("| -1", "| 900"),
    ],
    "Store.open config.remote.storage.enable=true; exit;"
    " Backend.open a.config.cleanup.policy=compact,delete | result.status | ok | INVALID_REQUEST": [
        ("=true", "=false"),
        ("compact,", ""),
        ("INVALID_REQUEST", "DISK_FULL"),
    ],
    "Producer.send; wait ms=90000000; exit; observe"
    f" | log[a-0].producer[@0].state | 0/-1/5/-1 | {ABSENT}": [
        ("90000000", "80000000"),
        ("exit", "Backend.close; exit"),
        ("5/-1", "5/0"),
        (f"0/-1/5/-1 | {ABSENT}", f"{ABSENT} | 0/-1/5/-1"),
    ],
    "Producer.send; wait ms=90000000; Producer.send; exit; observe"
    " | log[a-0].producer[@0].batches | 0/0/0 1/1/1 | 1/1/1": [
        ("90000000", "80000000"),
        ("| 1/1/1", "| 0/0/0"),
    ],
    "Producer.send; wait ms=90000000; Log.truncate; Log.expire_producers | result | 0 | 1": [
        ("90000000", "80000000"),
        ("0 | 1", "1 | 0"),
        ("Log.truncate;", ""),
    ],
    "OffsetStore.commit metadata=m1; Backend.open offsets.metadata_bytes_max=1; Consumer.poll;"
    " observe | stored[g][a-0].commit_ms | 1 | 5": [
        ("max=1", "max=100"),
        ("commit_ms", "offset"),
        ("Consumer.poll;", ""),
    ],
    "Backend.open preset=broker; Producer.open; wait ms=77700; Producer.commit; Producer.send"
    " | result.status | INVALID_TXN_STATE | PRODUCER_FENCED": [
        ("wait ms=77700;", ""),
        ("commit", "abort"),
        (" preset=broker", ""),
        ("INVALID_TXN_STATE", "ok"),
    ],
    "append_marker; wait ms=90000000; Log.append batch.producer.id=7000; exit; observe"
    " | log[a-0].producer[7000].state | 0/0/5/-1 | 0/-1/5/-1": [
        ("90000000", "80000000"),
        ("0/-1/5", "1/-1/5"),
    ],
    "Log.append batch.producer.id=7000; Log.append origin=kReplica:2 batch.producer.id=7000;"
    " Log.append batch.producer.id=7000 | result.duplicate | 1 | 0": [
        (" origin=kReplica:2", ""),
        ("1 | 0", "0 | 1"),
    ],
    "Backend.open a.config.producer.id.expiration.ms=30000; traffic; exit next=previous; observe"
    f" | log[a-0].producer[7001].state | {ABSENT} | 0/-1/5/-1": [
        ("=30000", "=3000000"),
        (" next=previous", ""),
        ("traffic;", "traffic; Backend.close;"),
    ],
    "Consumer.seek offset=-1; Consumer.poll; Consumer.seek; observe"
    f" | stored[g][a-0].offset | {ABSENT} | 0": [
        ("=-1", "=1"),
        ("| 0", "| -1"),
        ("Consumer.seek;", ""),
    ],
}


def difference(example: str) -> Difference:
    steps, name, previous, current = example.split(" | ")
    return Difference(parse_program(steps.replace(";", "\n")), name, previous, current)


class IntendedTest(unittest.TestCase):
    def test_every_rule_has_an_example(self) -> None:
        self.assertEqual({rule_for(difference(text), RULES) for text in EXAMPLES}, set(RULES))

    def test_neighbouring_differences_stay_undeclared(self) -> None:
        for example, replacements in EXAMPLES.items():
            for neighbour in (example.replace(*pair) for pair in replacements):
                self.assertIsNone(rule_for(difference(neighbour), RULES), neighbour)

    def test_no_rule_accepts_a_crash(self) -> None:
        crash = difference("observe | driver | ok | exit -6")
        self.assertIsNone(rule_for(crash, [Rule("any", ".*", lambda _: True)]))

    def test_every_rule_quotes_a_change_since_the_previous_release(self) -> None:
        package = next(Path(os.environ["ONCELOG_PREFIX"]).rglob("oncelog.pc")).read_text()
        (version,) = re.findall(r"^Version: (\S+)", package, re.M)
        changelog = (Path(__file__).resolve().parents[2] / "CHANGELOG.md").read_text()
        self.assertEqual(uncited(RULES, changelog, version), [])

    def test_a_quotation_from_an_earlier_release_does_not_count(self) -> None:
        new, old = (Rule(text, "", lambda _: True) for text in ("new", "old"))
        self.assertEqual(uncited([new, old], "## 0.2\n* new\n## 0.1\n* old", "0.1"), [old])
