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
]
