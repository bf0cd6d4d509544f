"""The form of a rule that declares a difference as intended."""

import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from difference import Difference

VERSION = r"(\d+(?:\.\d+)+)"
# A step begins with `* **0.1.9:**`, and the first cell of a table's row ends with its last release.
LAST_RELEASE = rf"(?:\* \*\*|\| (?:[^|]* )?){VERSION}(?::\*\*| \|)"


class Rule(NamedTuple):
    changelog: str  # a quotation from the line that declares the change
    kind: str  # a regular expression for the whole `Difference.kind`
    applies: Callable[[Difference], bool]  # judges the reduced program and the values


def has_steps(found: Difference, *patterns: str) -> bool:
    """Whether the program has steps that begin with these regular expressions, in this order."""
    steps = map(str, found.program)
    return all(any(re.match(pattern, step) for step in steps) for pattern in patterns)


def rule_for(reduced: Difference, rules: list[Rule]) -> Rule | None:
    if reduced.is_failure:
        return None
    candidates = (rule for rule in rules if re.fullmatch(rule.kind, reduced.kind))
    return next((rule for rule in candidates if rule.applies(reduced)), None)


def lines_since(changelog: str, previous_version: str) -> Iterator[str]:
    """The sections of later releases, and the steps and losses that the previous one still had."""
    previous = version_key(previous_version)
    is_later_section = False
    for line in changelog.splitlines():
        if line.startswith("## "):
            heading = re.match(rf"## {VERSION}", line)
            is_later_section = heading is not None and version_key(heading[1]) > previous
        label = re.match(LAST_RELEASE, line)
        if is_later_section or (label and version_key(label[1]) >= previous):
            yield line


def version_key(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))


def uncited(rules: list[Rule], changelog: str, previous_version: str) -> list[Rule]:
    """The rules whose quotation describes no change since the previous release."""
    newer = "\n".join(lines_since(changelog, previous_version))
    return [rule for rule in rules if not rule.changelog or rule.changelog not in newer]
