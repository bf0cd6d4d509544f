"""Lists the functions and fields in a release's headers that no program draws."""

import re

from calls import CALLS
from fields import STRUCTS

CLASSES = ("Backend", "Consumer", "Log", "OffsetStore", "Producer", "Table")

CLUSTER = "needs a replicated broker, and Backend::open refuses it"
ALWAYS_ON = "0.2.0 has no such switch, so the driver turns it on"
NOT_DRAWN = {
    "Backend.open_at": "uses the real disk; programs pass its preset to Backend::open",
    "CoordinatorOptions.cluster": CLUSTER,
    "Log.file_bytes_from": "depends on background writes, and on the indexes in memory",
    "Log.file_end": "shows the progress of background writes",
    "Log.recovery_report": "depends on the time of the last checkpoint",
    "OffsetStore.load": CLUSTER,
    "OffsetStore.set_under_min_isr": CLUSTER,
    "OffsetStore.unload": CLUSTER,
    "OffsetStoreOptions.keep_fingerprinted": ALWAYS_ON,
    "OffsetStoreOptions.replication": CLUSTER,
    "StoreOptions.journal_logs_min": "has no effect",
    "StoreOptions.named_cleanup_only": ALWAYS_ON,
}
# The driver uses these within other steps or arguments.
INDIRECT = {
    "BackendOptions.coordinator",
    "BackendOptions.offsets",
    "Log.cancel_wait",
    "Log.name",
    "Log.topic_id",
    "RecordHeaderInput.key",
    "RecordHeaderInput.value",
    "StoreOptions.driver",
    "StoreOptions.io",
    "StoreOptions.listener",
    "StoreOptions.remote",
    "TopicOptions.name",
    "TopicPartition.partition",
    "TopicPartition.topic",
}


def public_bodies(headers: str, keyword: str) -> dict[str, str]:
    code = re.sub(r" *//.*", "", headers)
    found = re.findall(rf"^{keyword} (\w+) {{\n(.*?)^(?: private:|}};)", code, re.M | re.S)
    return dict(found)


def input_types(declaration: str) -> list[str]:
    """The types that it names, except for those that a callback receives."""
    return re.findall(r"\b[A-Z]\w+", re.sub(r"std::function<.*?\)>", "", declaration, flags=re.S))


def has_other_value(struct: str, field: str, default: str) -> bool:
    return any(
        value.partition(":")[0] != default.rpartition("::")[2].replace("'", "")
        for name, values in STRUCTS.get(struct, {}).items()
        if name.partition(".")[0] == field
        for value in values.split()
    )


def undrawn(headers: str) -> list[str]:
    structs = public_bodies(headers, "struct")
    bodies = public_bodies(headers, "class") | structs
    missing = set()
    inputs = ["RecordBatchOptions"]
    for owner in CLASSES:
        functions = re.findall(r"^  \w[^;(]*\s([a-z_]+)\(([^;]*);", bodies[owner], re.M)
        for function, parameters in functions:
            name = f"{owner}.{function}"
            if name in CALLS:
                inputs += input_types(parameters)
            else:
                missing.add(name)
    visited = set(CLASSES)
    while inputs:
        struct = inputs.pop()
        if struct in visited or struct not in structs:
            continue
        visited.add(struct)
        fields = re.findall(r"^  (\w[^=;\n]*) (\w+)(?: =\s+([^;]*))?;", structs[struct], re.M)
        for field_type, field, default in fields:
            name = f"{struct}.{field}"
            if name not in NOT_DRAWN:
                inputs += input_types(field_type)
            if not has_other_value(struct, field, default):
                missing.add(name)
    return sorted(missing - NOT_DRAWN.keys() - INDIRECT)
