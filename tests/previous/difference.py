"""Finds and classifies the observations in which two transcripts differ."""

import re
from typing import NamedTuple

from program import Program
from release import FAILURE, Transcript

ABSENT = "(absent)"


class Difference(NamedTuple):
    program: Program  # its last step makes the observation
    name: str
    previous: str
    current: str

    @property
    def is_failure(self) -> bool:
        return self.name == "driver"

    @property
    def kind(self) -> str:
        """The call, the observation and the direction of its change, without the particulars."""
        name = re.sub(r"\[.*?\]", "", self.name)
        values = (self.previous, self.current)
        if name.startswith("settings."):
            change = " -> ".join(values)
        elif all(value.isdigit() for value in values):
            change = "higher" if int(self.current) > int(self.previous) else "lower"
        else:
            change = " -> ".join(map(shape_of, values))
        return f"{self.program[-1].call} {name}: {change}"

    def __str__(self) -> str:
        steps = "".join(f"    {step}\n" for step in self.program)
        return f"{steps}  {self.name}\n    previous: {self.previous}\n    current:  {self.current}"


def shape_of(value: str) -> str:
    if value != "-1" and re.search(r"\d", value):
        return "value"
    return " ".join(dict.fromkeys(value.split())) or "empty"


def observations_of(line: str) -> dict[str, str]:
    found: dict[str, str] = {}
    for pair in filter(None, line.split("\t")):
        name, _, value = pair.partition("=")
        found[name] = f"{found[name]} {value}" if name in found else value
    return found


def step_differences(program: Program, previous_line: str, current_line: str) -> list[Difference]:
    previous, current = observations_of(previous_line), observations_of(current_line)
    if "driver" in previous or "driver" in current:
        return [
            Difference(program, "driver", previous.get("driver", "ok"), current.get("driver", "ok"))
        ]
    has_other_status = previous.get("result.status") != current.get("result.status")
    found = []
    reported = set()
    for name in previous | current:
        one = Difference(program, name, previous.get(name, ABSENT), current.get(name, ABSENT))
        # An object that one side lacks is one difference, not one for each of its fields.
        owner = name.rpartition("]")[0] or name.partition(".")[0]
        if one.previous == one.current:
            continue
        is_absent = ABSENT in (one.previous, one.current)
        if is_absent and owner in reported:
            continue
        # A call that fails on one side returns no records there.
        if is_absent and has_other_status and name.startswith("records["):
            continue
        if is_absent or name.endswith(".status"):
            reported.add(owner)
        found.append(one)
    return found


def first_differences(
    program: Program, previous: Transcript, current: Transcript, selected: str = ""
) -> list[Difference]:
    """Those of the first step that has any whose kind matches the regular expression `selected`.

    Later steps could differ merely as a consequence. A crash or a hang is reported wherever it is,
    even if both sides have it.
    """
    lines = list(enumerate(zip(previous, current, strict=False), 1))
    end, last = lines[-1]
    if any(line.startswith(FAILURE) for line in last):
        return step_differences(program[:end], *last)
    for end, (one, other) in lines:
        if one != other:
            found = step_differences(program[:end], one, other)
            if found := [each for each in found if re.search(selected, each.kind)]:
                return found
    return []
