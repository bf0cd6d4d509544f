"""The intended differences from the previous release. Empty the list after each release."""

from rules import Rule

RULES: list[Rule] = []
