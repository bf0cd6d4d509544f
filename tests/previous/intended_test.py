"""Each rule cites the changelog, accepts an example, and refuses its neighbours."""

import os
import re
import unittest
from pathlib import Path

from difference import Difference
from intended import RULES
from program import parse_program
from rules import Rule, rule_for, uncited

# `STEPS | OBSERVATION | PREVIOUS | CURRENT`, and replacements that each make it undeclared.
EXAMPLES: dict[str, list[tuple[str, str]]] = {
    "Backend.open;Log.append leader_epoch=5 batch.producer.id=7000;"
    "Log.append batch.producer.id=7000 | result.status | ok | OUT_OF_ORDER_SEQUENCE_NUMBER": [
        (" leader_epoch=5", ""),
        ("=7000;", "=7001;"),
        ("ok | OUT_OF_ORDER_SEQUENCE_NUMBER", "OUT_OF_ORDER_SEQUENCE_NUMBER | ok"),
    ],
    "Backend.open;Producer.open producer=1;Producer.send producer=1;Log.append count=6;"
    "Log.delete_records offset=returned;Log.truncate offset=end-1;observe"
    " | log[a-0].producer[@0].state | (absent) | 0/-1/5/-1": [
        ("Log.truncate ", "Log.truncate_fully "),
        (";observe", ";wait ms=100000000;observe"),
        ("Log.delete_records offset=returned;", ""),
        ("Producer.send producer=1;", ""),
        ("(absent) | 0/-1/5/-1", "0/-1/5/-1 | (absent)"),
    ],
    "Store.open;Log.append batch.producer.id=7000;Log.roll;Log.apply_retention;exit;Store.open;"
    "observe | log[a-0].producer[7000].batches | 0/0/1 | 0/0/0 0/0/1": [
        ("Log.apply_retention;", ""),
        (";exit", ";Backend.close;exit"),
        ("0/0/1 | 0/0/0 0/0/1", "0/0/0 0/0/1 | 0/0/1"),
    ],
    "Backend.open;Log.append guard=true batch.producer.id=7000;Log.truncate;"
    "Log.append batch.producer.id=7000 batch.base_sequence=2147483646"
    " | result.status | OUT_OF_ORDER_SEQUENCE_NUMBER | ok": [
        (" guard=true", ""),
        ("2147483646", "5"),
        ("OUT_OF_ORDER_SEQUENCE_NUMBER", "INVALID_TXN_STATE"),
    ],
    "Backend.open;Table.open topic=a;Table.put;Log.delete_records offset=1;Table.open topic=a"
    " | result.status | ok | DAMAGED": [
        ("Log.delete_records offset=1", "Log.compact"),
        ("Table.open topic=a;", ""),
        ("ok | DAMAGED", "DAMAGED | ok"),
    ],
    "Backend.open;Producer.open transactional_id=p;Producer.begin;Producer.send;Producer.abort;"
    "Consumer.subscribe group=g;Consumer.poll;Backend.delete_consumed;observe"
    " | log[a-0].log_start | 0 | 2": [
        (";Consumer.subscribe", ";Log.append;Consumer.subscribe"),
        ("Consumer.poll;", ""),
        (" transactional_id=p", ""),
        ("0 | 2", "2 | 0"),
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
