"""The intended differences from the previous release. Empty the list after each release."""

import re

from difference import ABSENT, Difference
from rules import Rule, has_steps

READ = r"Consumer\.(poll|prefetch|when)"
COMMIT = r"(OffsetStore\.commit|Producer\.send_offsets)"
WRITE = r"(Log\.append .*batch\.producer\.id|append_marker|Producer\.send)"
TIME = r"(wait ms|traffic)"
DAY_MS = 86_400_000
LIBRARY_DEFAULTS = {
    "cleanup.policy": "delete",
    "delete.retention.ms": str(DAY_MS),
    "max.compaction.lag.ms": str(2**63 - 1),
    "retention.bytes": "-1",
    "retention.ms": str(7 * DAY_MS),
}


def keeps_committed_field(found: Difference) -> bool:
    field = found.name.rpartition(".")[2].removeprefix("has_")
    is_verbatim = field != "topic_id" and "#" not in found.current
    value = rf"{found.current}\b" if is_verbatim else ""
    return has_steps(found, rf"{COMMIT} .*{field}={value}", READ)


def lowers_start(found: Difference) -> bool:
    is_committed = has_steps(found, rf"{COMMIT}|Consumer\.commit|Producer\.begin_with")
    # A poll advances past markers, and past the gap that a truncation inside a batch leaves.
    raises_start = r"Consumer\.seek|append_marker|Producer\.send|Log\.truncate"
    return not is_committed and has_steps(found, raises_start, READ, r"Consumer\.seek")


def stores_refused_start(found: Difference) -> bool:
    """A negative start is refused, so the next seek is the first to store one."""
    return lowers_start(found) and has_steps(
        found, r"Consumer\.seek .*offset=-1", READ, r"Consumer\.seek"
    )


def applies_listed_value(found: Difference) -> bool:
    topic, name = re.findall(r"\[(\w+)-\d+\]\.(.*)", found.name)[0]
    if name not in LIBRARY_DEFAULTS or has_steps(found, rf".* config\.{name}="):
        return False
    listing = rf"Backend\.open .*{topic}\.config\.{name}="
    if has_steps(found, f"{listing}{found.previous}( |$)"):
        return False
    was_unlimited = (name, found.previous) == ("retention.ms", "-1")
    if was_unlimited and found.current == LIBRARY_DEFAULTS[name]:
        return has_steps(found, listing, listing)  # the default that replaced a listed value stays
    was_default = was_unlimited or found.previous == LIBRARY_DEFAULTS[name]
    # Only these opens create a log whose settings come from no list.
    unlisted = rf"Store\.open|Backend\.open (?=.*maintenance=true).*{topic}\.partitions="
    return was_default and has_steps(found, unlisted, f"{listing}{found.current}( |$)")


def lists_compaction_for_tiered_log(found: Difference) -> bool:
    tiering = r"(Store|Log)\..*remote.storage.enable=true"
    return has_steps(found, tiering, r"Backend\.open .*cleanup\.policy=compact,delete")


def idle_ms_before_rebuild(found: Difference) -> int:
    """The time since a producer's first write, or 0 if nothing rebuilds the log's producers."""
    calls = " ".join(step.call for step in found.program).replace("Backend.close exit", "")
    if not re.search("exit|back_up|checkpoint_to|truncate|fill_disk", calls):
        return 0
    elapsed_ms = 0
    has_written = False
    for step in found.program:
        has_written = has_written or bool(re.match(WRITE, str(step)))
        if has_written and step.call == "wait":
            elapsed_ms += int(step.arguments.get("ms", 0))
        if has_written and step.call == "traffic":
            elapsed_ms += 4310 * int(step.arguments.get("count", 1))
    return elapsed_ms


def stays_expired(found: Difference) -> bool:
    limits = re.findall(r"producer\S*expiration.ms=(\d+)", " ".join(map(str, found.program)))
    return idle_ms_before_rebuild(found) >= min([DAY_MS, *map(int, limits)])


def forgets_expired_producer(found: Difference) -> bool:
    has_open_transaction = not found.previous.endswith("/-1")
    return found.current == ABSENT and not has_open_transaction and stays_expired(found)


def forgets_expired_batches(found: Difference) -> bool:
    is_suffix = found.previous.endswith(" " + found.current)
    return is_suffix and has_steps(found, WRITE, TIME, WRITE) and stays_expired(found)


def forgets_expired_marker(found: Difference) -> bool:
    without_coordinator_epoch = re.sub(r"/\d+/", "/-1/", found.previous, count=1)
    is_reused = has_steps(found, "append_marker", TIME, WRITE)
    return found.current == without_coordinator_epoch and is_reused and stays_expired(found)


def ignores_earlier_sequences(found: Difference) -> bool:
    """A sequence can step back after an expiry, or in an append that skips the client's checks."""
    unchecked = r"Log\.append .*origin=.*batch\.producer\.id"
    is_reused = has_steps(found, WRITE, TIME, WRITE, WRITE) and stays_expired(found)
    return is_reused or has_steps(found, WRITE, unchecked, WRITE)


def rewrites_long_metadata(found: Difference) -> bool:
    commit = rf"{COMMIT} .*metadata="
    return has_steps(found, commit, r".*metadata_bytes_max=1\b", READ) or has_steps(
        found, r".*metadata_bytes_max=10000", rf"{commit}m\*5000", "exit", READ
    )


def follows_refused_commit(found: Difference) -> bool:
    journal = r"Backend\.open .*(preset=|kSharedJournal)"
    refusal = r"Producer\.open|wait ms|traffic|fill_disk|Backend\.close|Log\.truncate"
    return has_steps(
        found, journal, r"Producer\.open", refusal, r"Producer\.commit", r"Producer\.send"
    )


def keeps_producer_after_going_back(found: Difference) -> bool:
    short_limit = r".*producer\S*expiration.ms=\d{1,5}( |$)"
    is_closed = has_steps(found, "traffic", r"Backend\.close")
    return not is_closed and has_steps(found, short_limit, "traffic", "exit .*next=previous")


BACK = "It may also keep an idle producer for up to two minutes longer"
MIXED = "a replay or a follower could take a new batch for a duplicate of one from before"
LIMIT = "metadata that exceeded a lowered limit"
REFUSED = "a send after a refused commit, as of a fenced producer, failed with `kInvalidTxnState`"
ERASED = "An empty poll erased the metadata, leader epoch and topic id of a committed offset"
SEEK = "A later seek now [lowers that start]"
LISTED = "A listed setting did not replace a library default that nobody had named"
REVIVED = "revived an expired producer, or renewed an idle one"

RULES = [
    Rule(
        ERASED,
        r"observe stored\.(metadata: empty -> value|leader_epoch: .*|has_topic_id: higher)",
        keeps_committed_field,
    ),
    Rule(
        SEEK,
        r"observe (stored\.offset: lower|stored\.commit_ms: higher|position\.behind_stored: lower)",
        lowers_start,
    ),
    Rule(
        SEEK,
        r"observe (stored\.(status|offset): \(absent\) -> (ok|value)"
        r"|position\.behind_stored: higher)",
        stores_refused_start,
    ),
    Rule(LISTED, r"observe settings\..*", applies_listed_value),
    Rule(
        LISTED,
        r"Backend\.open (result\.status: ok -> INVALID_REQUEST|expiry\.status: ok -> \(absent\))",
        lists_compaction_for_tiered_log,
    ),
    Rule(REVIVED, r"observe log\.producer\.state: .*", forgets_expired_producer),
    Rule(REVIVED, r"observe log\.producer\.batches: .*", forgets_expired_batches),
    Rule(REVIVED, r"Log\.expire_producers result: higher", stays_expired),
    Rule(REVIVED, r"observe log\.producer\.state: .*", forgets_expired_marker),
    Rule(
        BACK, r"observe log\.producer\.state: \(absent\) -> value", keeps_producer_after_going_back
    ),
    Rule(
        MIXED,
        r"Log\.append result\.(status: ok -> OUT_OF_ORDER_SEQUENCE_NUMBER|duplicate: lower"
        r"|appended: value -> value)",
        ignores_earlier_sequences,
    ),
    Rule(
        LIMIT,
        r"observe stored\.((commit_ms|has_fingerprint): higher|expire_ms: value -> -1"
        r"|offset: \(absent\) -> value)",
        rewrites_long_metadata,
    ),
    Rule(
        REFUSED,
        r"Producer\.send\w* (result|delivered)\.status: INVALID_TXN_STATE -> .*",
        follows_refused_commit,
    ),
]
