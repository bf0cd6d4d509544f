"""Tests the comparison on a real driver, with faults planted in its input or output."""

import contextlib
import io
import os
import re
import unittest
from pathlib import Path

from api_coverage import undrawn
from calls import CALLS
from compare import compare_programs, parse_options
from comparison import Comparison, Remembered
from generator import generate
from program import Program, parse_program
from release import Driver, Run, Transcript

NOISY = parse_program("""
    Backend.open preset=application a.partitions=2
    Log.append count=3 batch.producer.id=7000
    Consumer.subscribe group=h
    OffsetStore.commit offset=1 metadata=m1 leader_epoch=2
    Consumer.poll
    exit
    Backend.open
    observe
""")


class RunnerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.driver = Driver([os.environ["ONCELOG_DRIVER"]])
        self.addCleanup(self.driver.close)

    def losing_metadata(self, program: Program, schedule: int) -> Transcript:
        return self.driver([step.without("metadata") for step in program], schedule)

    def passes(self, current: Run, seeds: str = "1..20") -> bool:
        options = parse_options(["--drivers", "", "", "--seeds", seeds])
        with contextlib.redirect_stdout(io.StringIO()):
            return compare_programs(options, self.driver, current)

    def test_a_release_equals_itself(self) -> None:
        self.assertTrue(self.passes(self.driver))

    def test_random_programs_find_a_fault(self) -> None:
        self.assertFalse(self.passes(self.losing_metadata, "1..500"))

    def test_reduction_keeps_only_the_necessary_steps_and_arguments(self) -> None:
        comparison = Comparison(self.driver, self.losing_metadata)
        (found,) = comparison.differences(NOISY)
        expected = parse_program("Backend.open\nOffsetStore.commit metadata=m1\nobserve")
        self.assertEqual(comparison.reduced(found).program, expected)

    def test_a_result_is_traced_to_the_state_that_causes_it(self) -> None:
        policy = "a.config.cleanup.policy"

        def ignoring_policy(program: Program, schedule: int) -> Transcript:
            return self.driver([step.without(policy) for step in program], schedule)

        comparison = Comparison(self.driver, ignoring_policy)
        program = parse_program(f"Backend.open {policy}=compact\nLog.compact")
        (cause,) = comparison.causes(comparison.differences(program)[0])
        self.assertEqual(cause.kind, "observe settings.cleanup.policy: compact -> delete")

    def test_only_a_race_of_the_previous_release_is_accepted(self) -> None:
        def racing(program: Program, schedule: int) -> Transcript:
            return (self.driver if schedule % 2 else self.losing_metadata)(program, schedule)

        for previous, is_accepted in ((Remembered(racing), True), (Remembered(self.driver), False)):
            comparison = Comparison(previous, racing)
            self.assertEqual(comparison.is_race(comparison.differences(NOISY)[0]), is_accepted)

    def test_a_crash_or_hang_fails_even_if_both_releases_have_it(self) -> None:
        for script, waits, failure in (
            ("kill -9 $$", 600, "exit -9"),
            ("exec sleep 999", 1, "hang"),
        ):
            broken = Driver(["sh", "-c", f"read line; echo; {script}"], waits)
            comparison = Comparison(broken, broken, "no kind")
            (found,) = comparison.differences(NOISY)
            self.assertIn(failure, (found.previous, found.current))
            self.assertFalse(comparison.is_race(found))

    def test_the_driver_refuses_an_argument_that_it_ignores(self) -> None:
        quiet = Driver(["sh", "-c", 'exec "$0" 2>/dev/null', *self.driver.command])
        self.assertEqual(quiet(parse_program("Backend.open colour=red"), 1), ["driver=exit 2"])


class CoverageTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = Path(os.environ["ONCELOG_PREFIX"], "include/oncelog")
        self.headers = "".join(path.read_text() for path in folder.glob("*.h"))

    def test_every_function_and_field_of_the_previous_release_has_values(self) -> None:
        self.assertEqual(undrawn(self.headers), [])

    def test_additions_to_the_headers_are_noticed(self) -> None:
        headers = self.headers.replace("  Status rewind();", "  Status pause();")
        headers = re.sub(r"struct GroupMember {\n", r"\g<0>  int rack = 0;\n", headers)
        headers = headers.replace("bool two_phase = false", "bool two_phase = true")
        self.assertEqual(
            undrawn(headers), ["Consumer.pause", "GroupMember.rack", "ProducerOptions.two_phase"]
        )

    def test_programs_draw_every_argument_of_every_call(self) -> None:
        left = {(call, name) for call, fields in CALLS.items() for name in ["", *fields]}
        for seed in range(1, 5000):
            left -= {(step.call, name) for step in generate(seed) for name in ["", *step.arguments]}
            if not left:
                break
        self.assertEqual(left, set())
