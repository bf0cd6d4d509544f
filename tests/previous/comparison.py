"""Compares the runs of a program on two releases."""

import re

from difference import ABSENT, Difference, first_differences, observations_of
from program import Program, Step
from reduction import reduce
from release import Run, Transcript

# The two sides have different schedules, so comparing a release with itself shows whether the
# driver's observations depend on timing.
PREVIOUS_SCHEDULE = 1
CURRENT_SCHEDULE = 2
OTHER_SCHEDULES = range(2, 34)

GENERATED_ID = re.compile(r"@\d+")


def with_numbered_ids(transcript: Transcript) -> Transcript:
    """Numbers the random producer ids in the order of their first appearance."""
    ids: dict[str, str] = {}
    return [
        GENERATED_ID.sub(lambda id: ids.setdefault(id[0], f"@{len(ids)}"), line)
        for line in transcript
    ]


class Remembered:
    """Avoids repeated runs: reductions overlap."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.transcripts: dict[str, Transcript] = {}

    def __call__(self, program: Program, schedule: int) -> Transcript:
        key = repr((program, schedule))
        if key not in self.transcripts:
            self.transcripts[key] = with_numbered_ids(self.run(program, schedule))
        return self.transcripts[key]


class Comparison:
    def __init__(self, previous: Run, current: Run, selected: str = "") -> None:
        self.previous = previous
        self.current = current
        self.selected = selected

    def differences(self, program: Program) -> list[Difference]:
        return first_differences(
            program,
            self.previous(program, PREVIOUS_SCHEDULE),
            self.current(program, CURRENT_SCHEDULE),
            self.selected,
        )

    def is_race(self, found: Difference) -> bool:
        """Whether the previous release also gives the new value, on some other schedule."""
        return not found.is_failure and any(
            observations_of(self.previous(found.program, schedule)[-1]).get(found.name, ABSENT)
            == found.current
            for schedule in OTHER_SCHEDULES
        )

    def reduced(self, found: Difference) -> Difference:
        if found.is_failure and "hang" in (found.previous, found.current):
            return found  # each attempt would wait as long again
        name = GENERATED_ID.sub("", found.name)

        def reproduce(program: Program) -> Difference | None:
            same = (one for one in self.differences(program) if one.kind == found.kind)
            return next((one for one in same if GENERATED_ID.sub("", one.name) == name), None)

        return reduce(found, reproduce)

    def causes(self, reduced: Difference) -> list[Difference]:
        """The reduced differences of state that precede this one, or else this one itself.

        A changed retention, for example, alters the results of many calls. Looking at the store
        after each step finds the setting, so that no rule has to accept all those results.
        """
        if reduced.is_failure:
            return [reduced]
        observed = [each for step in reduced.program[:-1] for each in (step, Step("observe", {}))]
        if reduced.program[-1].call == "observe":
            observed = observed[:-1]
        earlier = self.differences(observed) if observed else []
        return [self.reduced(cause) for cause in earlier] or [reduced]
