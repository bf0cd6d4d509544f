"""The form of a rule that declares a difference as intended."""

import re
from collections.abc import Callable
from typing import NamedTuple

from difference import Difference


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


def uncited(rules: list[Rule], changelog: str, previous_version: str) -> list[Rule]:
    """The rules whose quotation is not in the sections above that of the previous release."""
    newer = re.split(rf"^## {re.escape(previous_version)}\b", changelog, flags=re.M)[0]
    return [rule for rule in rules if not rule.changelog or rule.changelog not in newer]
