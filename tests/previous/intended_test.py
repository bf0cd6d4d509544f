"""Each rule cites the changelog, accepts an example, and refuses its neighbours."""

import os
import re
import unittest
from pathlib import Path

from difference import Difference
from intended import RULES
from program import parse_program
from rules import Rule, has_steps, rule_for, uncited

# `STEPS | OBSERVATION | PREVIOUS | CURRENT`, and replacements that each make it undeclared.
EXAMPLES: dict[str, list[tuple[str, str]]] = {
    "Store.open preset=application;Log.append timestamp_ms=60000;Log.close;observe"
    " | log[a-0].tiers | 1/-1 | 0/-1": [
        (" preset=application", ""),
        ("=60000", "=-1000"),
        ("Log.close;", ""),
        ("1/-1 | 0/-1", "0/-1 | 1/-1"),
    ],
    "Store.open preset=application;Log.append timestamp_ms=60000;wait;observe"
    " | log[a-0].committed | 1/v | 0/v 1/v": [
        ("1/v | 0/v 1/v", "0/v 1/v | 1/v"),
        ("0/v 1/v", "0/v 1/w"),
    ],
    "Consumer.poll;Producer.begin;Producer.send_offsets;Producer.abort;Consumer.prefetch"
    " | result.status | ok | INVALID_TXN_STATE": [
        ("Producer.abort;", ""),
        ("Producer.abort", "Producer.commit"),
        ("Producer.send_offsets;", ""),
        ("Consumer.poll;", ""),
        ("result", "after_rewind"),
        ("INVALID_TXN_STATE", "DAMAGED"),
    ],
    "Consumer.poll;Producer.begin;Producer.send_offsets;Producer.destroy;Consumer.when"
    " | consumer_ready.status | (absent) | ok": [
        ("Producer.destroy;", ""),
        ("(absent) | ok", "ok | (absent)"),
    ],
    "Backend.open coordinator.offsets_partitions=2;Consumer.poll;Producer.begin;"
    "Producer.send_offsets;Consumer.poll | result.status | ok | INVALID_TXN_STATE": [
        ("partitions=2", "partitions=1"),
        ("partitions=2", "partitions=2 offsets.partitions=2"),
        ("Producer.send_offsets;", ""),
    ],
    "Producer.open transactional_id=t;Consumer.poll;Producer.open transactional_id=t producer=1;"
    "Producer.begin;Producer.send_offsets;Consumer.poll | result.status | ok | INVALID_TXN_STATE": [
        ("=t producer=1", "=u producer=1"),
        (" producer=1", ""),
        ("send_offsets", "send_offsets producer=1"),
        (" transactional_id=t", ""),
    ],
    "Consumer.poll;Producer.begin;Producer.send_offsets;OffsetStore.remove_topic;Consumer.poll"
    " | result.status | ok | INVALID_TXN_STATE": [
        ("remove_topic", "remove_topic topic=b"),
        ("Producer.send_offsets;", ""),
        (";OffsetStore.remove_topic", ""),
    ],
    "Producer.open linger_ms=50000;Producer.send;Backend.close | result.status | ok | NOT_OPEN": [
        (" linger_ms=50000", ""),
        ("=50000", "=50000 transactional_id=t"),
        ("=50000", "=50000 reopen=true"),
        ("Producer.send;", ""),
        ("send;", "send;Producer.flush;"),
        ("send;", "send;Producer.destroy;"),
    ],
    "Producer.open linger_ms=50000;Producer.send;fill_disk;Producer.destroy;free_disk;Backend.close"
    " | result.status | ok | DISK_FULL": [
        ("fill_disk;", ""),
        ("Producer.destroy;", ""),
        ("=50000", "=50000 transactional_id=t"),
    ],
    "Table.open topic=a;Log.truncate offset=1;exit;Backend.open | result.status | ok | DAMAGED": [
        ("Table.open topic=a;", ""),
        ("Log.truncate offset=1;", ""),
        ("ok | DAMAGED", "DAMAGED | ok"),
    ],
    "Table.open topic=a;Log.delete_records offset=end;Table.open | result.status | ok | DAMAGED": [
        ("Log.delete_records offset=end", "Table.erase"),
        ("Table.open topic=a;", ""),
        ("ok | DAMAGED", "DAMAGED | ok"),
    ],
    "Consumer.subscribe group=g;Store.delete_log;wait;OffsetStore.expire | result | 0 | 1": [
        ("Store.delete_log;", ""),
        ("Consumer.subscribe group=g", "OffsetStore.commit"),
        ("0 | 1", "1 | 0"),
    ],
    "Backend.open a.config.retention.ms=86400000;Store.open_log;exit;"
    "Backend.open a.config.retention.ms=86400000;observe"
    " | settings[a-0].retention.ms | 604800000 | -1": [
        ("Store.open_log;", ""),
        ("Store.open_log", "Store.open_log_with"),
        ("Store.open_log", "Store.open_log retention_ms=3600000"),
        ("86400000;observe", "3600000;observe"),
        ("604800000 | -1", "-1 | 604800000"),
    ],
    "Log.append batch.producer.id=7;Log.append batch.producer.id=7 value=w"
    " | result.status | ok | OUT_OF_ORDER_SEQUENCE_NUMBER": [
        (" value=w", ""),
        ("value=w", "timestamp_ms=5"),
        ("value=w", "batch.codec=kGzip"),
        ("value=w", "value=w batch.base_sequence=next"),
        ("value=w", "value=w count=2"),
        ("value=w", "value=w batch.producer.epoch=1"),
        ("=7 value", "=8 value"),
        ("OUT_OF_ORDER_SEQUENCE_NUMBER", "BUSY"),
    ],
    "Backend.open;Producer.send;exit;wait;Backend.open;observe"
    " | log[a-0].producer[7].state | (absent) | 0/-1/5/-1": [
        ("exit;", "Backend.close;exit;"),
        ("wait;", ""),
        ("Producer.send;", ""),
        ("(absent) | 0/-1/5/-1", "0/-1/5/-1 | (absent)"),
    ],
    "Producer.send;wait;Log.truncate;observe | log[a-0].producer[7].state | (absent) | 0/-1/5/-1": [
        ("wait;", ""),
        ("truncate", "truncate_fully"),
        ("Log.truncate", "Log.expire_producers"),
    ],
    "Store.open;Log.append batch.producer.id=7;wait;Log.append batch.producer.id=7;exit;Store.open;"
    "observe | log[a-0].producer[7].batches | 0/0/2 | 0/0/0 0/0/2": [
        ("exit;", "Backend.close;exit;"),
        ("wait;", ""),
        ("0/0/0 0/0/2", "0/0/0"),
        ("0/0/2 | 0/0/0 0/0/2", "0/0/0 0/0/2 | 0/0/2"),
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

    def test_a_rule_needs_its_kind_and_its_steps_in_order(self) -> None:
        rule = Rule("any", r"observe end: higher", lambda found: has_steps(found, "Log", "exit"))
        example = "Log.roll;exit;observe | end | 1 | 2"
        self.assertEqual(rule_for(difference(example), [rule]), rule)
        for pair in (("1 | 2", "2 | 1"), ("Log.roll;exit", "exit;Log.roll"), ("exit;", "")):
            self.assertIsNone(rule_for(difference(example.replace(*pair)), [rule]), pair)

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

    def test_a_step_or_loss_counts_only_if_the_previous_release_had_it(self) -> None:
        rules = [Rule("quoted", "", lambda _: True)]
        for form in ("* **{}:** quoted", "| {} | quoted |", "| 0.1.4 to {} | quoted | 0.1.10 |"):
            for version, expected in (("0.1.10", []), ("0.1.9", rules)):
                changelog = "## 0.2.0\n## Upgrading\n" + form.format(version)
                self.assertEqual(uncited(rules, changelog, "0.1.10"), expected, changelog)

    def test_a_line_without_a_release_does_not_count(self) -> None:
        rules = [Rule("quoted", "", lambda _: True)]
        changelog = "quoted\n## 0.2.0\n## Upgrading\n* quoted since 0.1.9"
        self.assertEqual(uncited(rules, changelog, "0.1.9"), rules)
