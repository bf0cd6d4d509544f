"""The intended differences from the previous release. Empty the list after each release."""

from difference import Difference
from rules import Rule, has_steps

WRITE = r"Producer\.send|Log\.append .*batch\.producer\.id"
REMOVALS = {"Log.delete_records", "Log.truncate"}
CALLS_THAT_EXPIRE_NOTHING = {
    "Backend.open",
    "Consumer.open",
    "Consumer.poll",
    "Log.append",
    "Producer.open",
    "Producer.send",
    "Store.open",
}
CALLS_THAT_COMMIT_NOTHING = {
    "Backend.delete_consumed",
    "Backend.open",
    "Consumer.open",
    "Consumer.poll",
    "Consumer.subscribe",
    "Log.roll",
    "Producer.abort",
    "Producer.begin",
    "Producer.flush",
    "Producer.open",
    "Producer.send",
}


def keeps_order_after_refusal(found: Difference) -> bool:
    """The same producer's earlier append can have failed with a retriable error."""
    last = found.program[-1]
    producer = last.arguments.get("batch.producer.id")
    has_resigned = has_steps(found, r"Log\.resign_leadership")
    return producer is not None and any(
        step.call == "Log.append"
        and step.arguments.get("batch.producer.id") == producer
        and (has_resigned or "leader_epoch" in step.arguments)
        for step in found.program[:-1]
    )


def keeps_producer_in_emptied_log(found: Difference) -> bool:
    """The previous release forgot a producer in a program where nothing could have expired it.

    Any other step, such as a wait or `Log.truncate_fully`, could be a reason to forget the
    producer, so a program that needs one stays undeclared.
    """
    calls = {step.call for step in found.program[:-1]}
    return calls - CALLS_THAT_EXPIRE_NOTHING == REMOVALS and has_steps(
        found, WRITE, r"Log\.delete_records"
    )


def saves_producers_before_retention(found: Difference) -> bool:
    """After retention and a kill, the previous release knew only a producer's last batch."""
    return (
        has_steps(found, WRITE, r"Log\.apply_retention", "exit")
        and not has_steps(found, r"Backend\.close")
        and found.current.endswith(" " + found.previous)
    )


def orders_verification_across_wrap(found: Difference) -> bool:
    """A verification is pending, and one sequence is just below the wrap to 0."""
    return has_steps(found, r"Log\.append .*guard=true|Log\.start_verification") and has_steps(
        found, r"Log\.append .*base_sequence=214748364\d"
    )


def refuses_table_after_removal(found: Difference) -> bool:
    """Records were removed from a log between two opens of its table."""
    return has_steps(found, r"Table\.open", r"Log\.(delete_records|truncate)", r"Table\.open")


def deletes_aborted_input(found: Difference) -> bool:
    """All records are aborted, and the group has only a stored start."""
    calls = {step.call for step in found.program[:-1]}
    producers = (step for step in found.program if step.call == "Producer.open")
    return (
        calls <= CALLS_THAT_COMMIT_NOTHING
        and all("transactional_id" in step.arguments for step in producers)
        and has_steps(found, r"Producer\.abort", r"Consumer\.poll", r"Backend\.delete_consumed")
    )


RULES: list[Rule] = [
    Rule(
        "the log could store its pipelined second batch",
        r"Log\.append result\.status: ok -> OUT_OF_ORDER_SEQUENCE_NUMBER",
        keeps_order_after_refusal,
    ),
    Rule(
        "The log now keeps its producers when it restarts empty there",
        r"observe log\.producer\.state: \(absent\) -> value",
        keeps_producer_in_emptied_log,
    ),
    Rule(
        "because it first saves the sidecar",
        r"observe log\.producer\.batches: value -> value",
        saves_producers_before_retention,
    ),
    Rule(
        "If a producer's sequence wrapped to 0",
        r"Log\.append result\.status: "
        r"(ok -> OUT_OF_ORDER_SEQUENCE_NUMBER|OUT_OF_ORDER_SEQUENCE_NUMBER -> ok)",
        orders_verification_across_wrap,
    ),
    Rule(
        "`Table::open` now refuses such a changelog",
        r"Table\.open result\.status: \w+ -> DAMAGED",
        refuses_table_after_removal,
    ),
    Rule(
        "It now also deletes the aborted records and markers below a stored start",
        r"observe log\.(log_start: higher|(aborted_txns|tiers|uncommitted): .*)",
        deletes_aborted_input,
    ),
]
