"""The intended differences from the previous release. Empty the list after each release."""

from difference import Difference
from rules import Rule, has_steps

FUTURE_WRITE = r"(Log\.append|Producer\.send)\w* .*timestamp_ms=\d"
RETENTION = r"Log\.(close|apply_retention)|Backend\.close|wait|traffic"


def keeps_journaled_records(found: Difference) -> bool:
    """Retention met a future timestamp in the journal, and the new release has removed less.

    The previous release dated that segment by its unwritten file.
    """
    has_journal = has_steps(found, r"\w+\.open .*(preset=|commit=kSharedJournal)")
    if found.name.endswith("committed"):
        keeps_more = found.current.endswith(" " + found.previous)
    else:
        keeps_more = int(found.current.partition("/")[0]) < int(found.previous.partition("/")[0])
    return has_journal and keeps_more and has_steps(found, FUTURE_WRITE, RETENTION)


RULES: list[Rule] = [
    Rule(
        "if their segment had no timestamp, or one in the future",
        r"observe log\.(log_start: lower|(tiers|committed|uncommitted): value -> value)",
        keeps_journaled_records,
    ),
]
