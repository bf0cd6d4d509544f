"""Kinds of programs. A profile makes some calls and arguments frequent, and excludes none."""

from typing import NamedTuple


class Profile(NamedTuple):
    name: str
    calls: dict[str, float]  # weights, by glob
    arguments: dict[str, float]  # probabilities, by a glob on CALL:ARGUMENT


COMMON_ARGUMENTS = {
    "wait:ms": 1,
    "exit:next": 0.35,
    "*:preset": 0.7,
    "*:count": 0.5,
    "Consumer.commit:offset": 0.2,
    "*:offset": 0.95,
    "Consumer.*:group": 0.9,
    "*:transactional_id": 0.7,
    "*:batch.base_sequence": 0.9,
    "*:delivery_timeout_ms": 0.8,
    "Log.*:epoch": 0.7,
}

PROFILES = [
    Profile(
        "any call",
        {
            "*": 1,
            "Log.append": 10,
            "Producer.send": 8,
            "Producer.commit": 4,
            "Consumer.poll": 5,
            "exit": 3,
            "wait": 3,
        },
        {},
    ),
    Profile(
        "readers",
        {
            "Log.append": 4,
            "Consumer.poll": 8,
            "Consumer.seek": 6,
            "Consumer.*": 1,
            "OffsetStore.commit": 3,
            "Producer.commit": 2,
            "OffsetStore.remove": 0.5,
            "Log.delete_records": 0.5,
            "Log.truncate": 0.5,
            "Store.delete_log": 0.2,
            "exit": 2,
            "wait": 0.5,
        },
        {"*:reset": 0.2, "*:records_max": 0.3, "*:a.partitions": 0.3, "*:metadata": 0.5},
    ),
    Profile(
        "jobs",
        {
            "Producer.send": 5,
            "Producer.commit": 6,
            "Producer.abort": 2,
            "Producer.send_offsets": 3,
            "Producer.begin_with": 2,
            "Consumer.poll": 8,
            "Consumer.seek": 1,
            "Consumer.commit": 1,
            "Consumer.rewind": 1,
            "OffsetStore.commit": 2,
            "exit": 1.5,
            "wait": 0.5,
        },
        {"*:transactional_id": 0.95, "*:metadata": 0.6, "*:positions": 0.3},
    ),
    Profile(
        "transactions",
        {
            "Producer.send*": 3,
            "Producer.commit": 4,
            "Producer.*": 1,
            "Consumer.poll": 1,
            "Backend.back_up": 0.5,
            "fill_disk": 1,
            "exit": 2,
            "wait": 1,
        },
        {
            "*:transactional_id": 0.9,
            "*:two_phase": 0.4,
            "*:a.partitions": 0.5,
            "Producer.*:producer": 0.2,
            "*:key": 0.5,
        },
    ),
    Profile(
        "groups",
        {
            "OffsetStore.commit": 6,
            "OffsetStore.*": 1,
            "Producer.send_offsets": 2,
            "Producer.commit": 2,
            "Consumer.poll": 2,
            "Log.append": 1,
            "exit": 2,
            "wait": 3,
        },
        {
            "OffsetStore.store_*": 0.4,
            "*:metadata": 0.5,
            "*:expire_ms": 0.2,
            "*.keep_fingerprinted": 0.3,
        },
    ),
    Profile(
        "settings",
        {
            "exit": 5,
            "Store.open": 2,
            "Log.configure": 2,
            "Log.set_options": 1,
            "Store.open_log*": 0.5,
            "Log.append": 3,
            "Log.apply_retention": 1,
            "wait": 2,
            "observe": 1,
        },
        {
            "*config.retention.ms": 0.45,
            "*config.cleanup.policy": 0.15,
            "*config.segment.bytes": 0.2,
            "*:a.partitions": 0.2,
        },
    ),
    Profile(
        "fixed producer ids",
        {
            "Log.append": 10,
            "append_marker": 1,
            "Log.expire_producers": 2,
            "Log.roll": 0.5,
            "Log.truncate": 0.5,
            "Log.checkpoint_to": 0.3,
            "Backend.back_up": 1,
            "Store.open": 1,
            "fill_disk": 0.3,
            "exit": 3,
            "wait": 3,
            "traffic": 3,
        },
        {
            "*:batch.producer.id": 0.8,
            "*config.producer.id.expiration.ms": 0.6,
            "*:batch.transactional": 0.15,
            "*:guard": 0.5,
        },
    ),
    Profile(
        "cleanup",
        {
            "Log.append": 8,
            "Producer.send": 4,
            "Producer.commit": 2,
            "Producer.abort": 1,
            "Log.roll": 3,
            "Log.compact": 3,
            "Log.apply_retention": 1,
            "Log.delete_records": 1,
            "Log.truncate": 1,
            "Log.fetch": 1,
            "Consumer.poll": 2,
            "exit": 1,
            "wait": 3,
        },
        {"*config.cleanup.policy": 0.8, "*config.segment.bytes": 0.4, "*:key": 0.6},
    ),
    Profile(
        "replicas and tiers",
        {
            "Log.append": 20,
            "Log.roll": 6,
            "Log.sync_remote": 6,
            "Log.assign_leader_epoch": 3,
            "Log.*": 1,
            "Store.open": 2,
            "exit": 2,
            "wait": 4,
        },
        {
            "*:remote.store": 1,
            "*config.remote.storage.enable": 0.7,
            "*config.local.retention.ms": 0.5,
            "*:origin": 0.2,
            "*:visibility": 0.3,
        },
    ),
]
