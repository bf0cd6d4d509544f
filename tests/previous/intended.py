"""The intended differences from the previous release. Empty the list after each release."""

import re

from difference import Difference
from rules import Rule, has_steps

FUTURE_WRITE = r"(Log\.append|Producer\.send)\w* .*timestamp_ms=\d"
RETENTION = r"Log\.(close|apply_retention)|Backend\.close|wait|traffic"
ENDS_WITHOUT_COMMIT = "|".join(
    (
        r"Producer\.(abort|complete|destroy)",
        r"Producer\.open",  # fences or replaces the producer
        r"wait|traffic",  # the transaction times out
        r"fill_disk",
        r"Producer\.send(_to)? .*(partition=(__|a-[12]|b-0)|topic=b|value=v\*)",  # is refused
        r"Producer\.send_offsets .*(metadata=m\*|fingerprint=f\*300|topic_id=invalid|offset=-1)",
    )
)
SEND_OFFSETS = r"Producer\.send_offsets"
# The coordinator and the offset store disagree about the number of its partitions.
MISMATCHED_OFFSETS_TOPIC = (
    r"Backend\.open(?!.* offsets\.partitions=2).* coordinator\.offsets_partitions=2"
)
LINGERING_OPEN = r"Producer\.open(?!.* (transactional_id|reopen)=) .*linger_ms="
SEND = r"Producer\.send(_to)?\b"
SAME_SEQUENCES = ("partition", "batch.producer.id", "batch.producer.epoch", "count")
RECORD_FIELDS = ("key", "value", "headers")
APPEND = r"Log\.append .*batch\.producer\.id=|append_marker|Producer\.send|Table\.(put|erase)"
OPEN = r"(Backend|Store)\.open\b"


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


def follows_uncommitted_offsets(found: Difference) -> bool:
    """The consumer's input was sent in a transaction that cannot commit its offsets."""
    return has_steps(found, r"Consumer\.poll", SEND_OFFSETS) and (
        has_steps(found, r"Producer\.begin", ENDS_WITHOUT_COMMIT)
        or has_steps(found, MISMATCHED_OFFSETS_TOPIC, SEND_OFFSETS)
        or has_steps(found, SEND_OFFSETS, r"OffsetStore\.remove_topic(?!.* topic=b)")
        or sends_offsets_while_fenced(found)
    )


def sends_offsets_while_fenced(found: Difference) -> bool:
    """Another producer was opened with the sender's transactional id."""
    ids: dict[str, str | None] = {}
    owners: dict[str, str] = {}
    for step in found.program:
        producer = step.arguments.get("producer", "0")
        if step.call == "Producer.open":
            ids[producer] = step.arguments.get("transactional_id")
        if (name := ids.get(producer)) is None:
            continue
        if step.call == "Producer.open":
            owners[name] = producer
        elif step.call == "Producer.send_offsets" and owners[name] != producer:
            return True
    return False


def has_unflushed_records(found: Difference) -> bool:
    is_flushed = has_steps(found, SEND, r"Producer\.(flush|destroy)")
    return has_steps(found, LINGERING_OPEN, SEND) and not is_flushed


def follows_failed_destruction(found: Difference) -> bool:
    return has_steps(found, LINGERING_OPEN, SEND) and has_steps(
        found, r"fill_disk|Log\.close|Store\.delete_log", r"Producer\.(destroy|open)"
    )


def has_truncated_changelog(found: Difference) -> bool:
    """The previous release recorded this loss too, but only its `Table::open` failed."""
    return has_steps(found, r"Table\.open .*topic=a", r"Log\.truncate")


def has_emptied_changelog(found: Difference) -> bool:
    deletion = r"Log\.(delete_records|truncate_fully)|Backend\.delete_consumed"
    return has_steps(found, r"Table\.open .*topic=a", deletion, r"Table\.open")


def expires_deleted_input(found: Difference) -> bool:
    commit = r"Consumer\.|Producer\.send_offsets|OffsetStore\.commit .*(fingerprint|positions)="
    return has_steps(found, commit, r"Store\.delete_log", r"OffsetStore\.expire")


def keeps_retention_off(found: Difference) -> bool:
    """Options without a retention replaced a listed one, and the topic is listed as before.

    An unchanged listing never replaces a value that keeps more records, which was seven days.
    """
    replacement = r"(Store\.open_log|Log\.set_options)\b(?!.* retention_ms=\d)"
    listings = (
        rf"Backend\.open.*{re.escape(setting)}\b"
        for step in found.program
        for setting in re.findall(r" [ab]\.config\.retention\.ms=\d+", str(step))
    )
    return any(has_steps(found, listing, replacement, listing) for listing in listings)


def reuses_sequence(found: Difference) -> bool:
    """The last batch has the producer and size of an earlier one, and other records."""
    *earlier, last = (step.arguments for step in found.program if step.call == "Log.append")
    if "batch.producer.id" not in last or last.get("batch.base_sequence") == "next":
        return False
    return any(
        all(first.get(name) == last.get(name) for name in SAME_SEQUENCES)
        and any(first.get(name) != last.get(name) for name in RECORD_FIELDS)
        for first in earlier
    )


def opens_after_kill(found: Difference) -> bool:
    calls = " ".join(step.call for step in found.program)
    return bool(re.search(r"(Backend|Store)\.open (?:(?!Backend\.close)\S+ )*exit .*\.open", calls))


def remembers_idle_producer(found: Difference) -> bool:
    """The previous release expired it in a truncation, or in an open after a kill."""
    if has_steps(found, APPEND, r"wait|traffic", r"Log\.truncate\b"):
        return True
    is_idle = has_steps(found, APPEND, r"wait|traffic")
    return is_idle and has_steps(found, APPEND, "exit", OPEN) and opens_after_kill(found)


def remembers_expired_batches(found: Difference) -> bool:
    """An id was used again after its expiry, and the replay has found the earlier batches too."""
    is_reused = has_steps(found, APPEND, r"wait|traffic", APPEND, "exit", OPEN)
    return is_reused and opens_after_kill(found) and found.current.endswith(" " + found.previous)


RULES: list[Rule] = [
    Rule(
        "if their segment had no timestamp, or one in the future",
        r"observe log\.(log_start: lower|(tiers|committed|uncommitted): value -> value)",
        keeps_journaled_records,
    ),
    Rule(
        "The consumer's next `poll` now fails until a `rewind`",
        r"Consumer\.(poll|prefetch) result\.status: \w+ -> INVALID_TXN_STATE"
        r"|\S+ consumer_ready\.status: \(absent\) -> ok",
        follows_uncommitted_offsets,
    ),
    Rule(
        "`close` fails if records are unsent",
        r"Backend\.close result\.status: ok -> NOT_OPEN",
        has_unflushed_records,
    ),
    Rule(
        "The producer's destructor now flushes, and `close` fails",
        r"Backend\.close result\.status: ok -> [A-Z_]+",
        follows_failed_destruction,
    ),
    Rule(
        "does not open until the loss is accepted",
        r"(Backend|Store)\.open\w* "
        r"((result|first_log|opened)\.status: ok -> DAMAGED|expiry\.status: ok -> \(absent\))",
        has_truncated_changelog,
    ),
    Rule(
        "A table whose changelog had lost all its records opened empty",
        r"Table\.open result\.status: ok -> DAMAGED",
        has_emptied_changelog,
    ),
    Rule(
        "keeps a job's position while its input exists",
        r"OffsetStore\.expire\w* result: higher",
        expires_deleted_input,
    ),
    Rule(
        "Records are kept until someone sets a [retention]",
        r"observe settings\.retention\.ms: \d+ -> -1",
        keeps_retention_off,
    ),
    Rule(
        "The log now [compares the records]",
        r"Log\.append result\.status: ok -> OUT_OF_ORDER_SEQUENCE_NUMBER",
        reuses_sequence,
    ),
    Rule(
        "an id can be remembered after it would have expired",
        r"observe log\.producer\.state: \(absent\) -> value",
        remembers_idle_producer,
    ),
    Rule(
        "a crash can bring the producers back",
        r"observe log\.producer\.batches: value -> value",
        remembers_expired_batches,
    ),
]
