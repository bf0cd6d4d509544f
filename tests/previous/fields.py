"""The values that programs give to the fields of the library's structs.

Values are separated by spaces, and a repeated one is more likely. driver/step.h has their syntax.
Timestamps are relative to the current time, and driver/process.h explains the names of offsets.
"""

Fields = dict[str, str]

BOOLEAN = "true false"
CODEC = "kGzip:1 kSnappy:2 kLz4:3 kZstd:4"
ISOLATION = "kReadUncommitted:0 kReadCommitted:1 kLogEnd:2 kAcknowledged:3 kUnsynced:4"
OFFSET = "start start+1 end end-1 end-3 end+2 returned returned returned-1 0 2 -1"
PARTITION = "a-0 a-1 a-1 a-2 b-0 b-0"
PARTITIONS = "a-0 a-0,a-1 a-1 a-0,b-0 a-0,a-0"
EPOCH = "0 1 2 5 -1"
TIME = "-1000 -7200000 -2592000000 60000 7200000"
GROUP = "g g g g h"
FIXED_ID = "7000 7000 7001"


def prefixed(prefix: str, fields: Fields) -> Fields:
    return {f"{prefix}.{name}": values for name, values in fields.items()}


CONFIG = prefixed(
    "config",
    {
        "retention.ms": "-1 3600000 86400000 2592000000",
        "retention.bytes": "-1 200 5000",
        "cleanup.policy": "delete compact compact,delete",
        "delete.retention.ms": "0 3600000 604800000",
        "min.compaction.lag.ms": "0 60000",
        "max.compaction.lag.ms": "3600000 86400000",
        "min.cleanable.dirty.ratio": "0 0.9",
        "segment.bytes": "300 1000 10000000",
        "segment.ms": "60000 3600000",  # see `upgraded` in driver/upgrade.h
        "max.message.bytes": "200 5000",
        "compression.type": "uncompressed lz4 snappy",
        "message.timestamp.type": "LogAppendTime",
        "producer.id.expiration.ms": "30000 30000 3600000",
        "remote.storage.enable": "true true true false",
        "local.retention.ms": "1000",
        "remote.log.delete.on.disable": "true",
    },
)
LOG_CONFIG = {"log_config.segment.bytes": "2000", "log_config.max.message.bytes": "1000"}
UNSTORED = {
    "durability": "kWritten:0",
    "visibility": "kWritten:0 kDurable:1 kEmbedder:2",
    "on_damage": "kReadOnly:1 kCut:2",
    "on_holed_tail": "kFail:1",
    "txn_verification": "true",
    "sole_writer": "true",
    "duplicate_search": "true",
}
CONSUMER = {
    "isolation": ISOLATION,
    "group": GROUP,
    "reset": "kLatest:1",
    "bytes_max": "1 200",
    "fail_on_data_loss": BOOLEAN,
    "records_max": "1 2 5",
    "memory_bytes_max": "1 1000000",
}

STRUCTS: dict[str, Fields] = {
    "AppendOptions": {
        "origin": "kCoordinator:1 kReplica:2",
        "durability": "kWritten:0 kDurable:1",
        "leader_epoch": EPOCH,
        "guard": "true",
        "transaction_version": "2",
        "validate_in_background": "true",
    },
    "CompactionOptions": {"only_if_due": "true", "drop_undecodable": "true"},
    "ConsumerGroupRecords": {"group": GROUP, "records": "0 2", "is_complete": "true"},
    "ConsumerOptions": CONSUMER,
    "CoordinatorOptions": {
        "partitions": "1 2",
        "offsets_partitions": "1 2",
        "timeout_max_ms": "60000 100000000",
        "id_expiration_ms": "3600000",
        "resume_after_timeout": "true",
        "absent_partitions": "b-1",
        **LOG_CONFIG,
    },
    "FetchRequest": {
        "offset": OFFSET,
        "bytes_max": "1 200",
        "at_least_one": "false",
        "isolation": ISOLATION,
        "verdicts": "true",
        "verify_crc": "false",
        "file_ranges_only": "true",
        "range_check": "kWhenInDoubt:1 kAlways:2",
        "verify_epochs": "true",
        "convert_legacy": "false",
    },
    "GroupMember": {
        "id": "m1",
        "instance_id": "i1",
        "client_id": "c1",
        "client_host": "host",
        "rebalance_timeout_ms": "300",
        "session_timeout_ms": "45",
        "subscription": "s1",
        "assignment": "p1 p*2000",
    },
    "GroupMetadata": {
        "group": GROUP,
        "protocol_type": "consumer",
        "generation": "1 7",
        "protocol": "range",
        "leader": "m1",
        "state_ms": "1700000000000",
        "members": "1 2",
    },
    "GroupOffset": {
        "partition": PARTITION,
        "offset": "returned " * 12 + OFFSET,
        "leader_epoch": EPOCH,
        "metadata": "m1 m2 m3 m4 m*900 m*5000",
        "commit_ms": TIME,
        "expire_ms": TIME,
        "pending": "true",
        "topic_id": "own own AQIDBAUGBwgJCgsMDQ4PEA invalid",
        "fingerprint": "f*0 f f*300",
    },
    "GroupRecord": {"type": "kMember:5 kTarget:6 kPattern:16", "name": "m1", "value": "null x"},
    "LogOptions": {
        "segment_bytes": "300 1000 1",
        "segment_ms": "60000",
        "segment_jitter_ms": "10",
        "segment_index_bytes": "48",
        "index_interval_bytes": "0 100",
        "message_bytes_max": "200",
        "flush_messages": "1 3",
        "flush_ms": "0 1000",
        "retention_ms": "-1 3600000 2592000000",
        "retention_bytes": "200",
        "file_delete_delay_ms": "0",
        "cleanup_delete": "false",
        "cleanup_compact": "true",
        "compression": CODEC,
        "compression_level": "1",
        "timestamp_type": "kLogAppendTime:1",
        "timestamp_before_max_ms": "60000",
        "timestamp_after_max_ms": "0 86400000",
        "producer_expiration_ms": "30000 3600000",
        "producers_max": "1 2",
        "min_cleanable_dirty_ratio": "0 0.9",
        "min_compaction_lag_ms": "60000",
        "max_compaction_lag_ms": "3600000",
        "delete_retention_ms": "0",
        "cleaner_memory_bytes_max": "1024",
        "cleaner_bytes_per_second_max": "10000000",
        "unsynced_bytes_max": "4096",
        "zero_ahead_commits": "2 1000",
        "queue_bytes_max": "4096",
        "decompressed_bytes_max": "100",
        "remote_storage_enable": BOOLEAN,
        "local_retention_ms": "1000",
        "local_retention_bytes": "100",
        "remote_copy_disable": "true",
        "remote_delete_on_disable": "true",
        **UNSTORED,
    },
    "LogStateParts": {"idle_producers": "true", "aborted_txns": "true"},
    "OffsetCommit": {"producer": "0 1", "guard": "true", "allow_negative": "true"},
    "OffsetStoreOptions": {
        "partitions": "1 2",
        "metadata_bytes_max": "1 10000",
        "retention_ms": "3600000",
        **LOG_CONFIG,
    },
    "ProducerIdentity": {"id": FIXED_ID, "epoch": "0 1 2"},
    "ProducerOptions": {
        "transactional_id": "t t t u",
        "transaction_timeout_ms": "5000 900000 90000000",
        "batch_bytes": "1 200",
        "linger_ms": "50000 5000000",
        "codec": CODEC,
        "retry_ms": "10 1000",
        "delivery_timeout_ms": "0 350",
        "reopen": "true",
        "defer_sync": "false",
        "two_phase": "true",
        "keep_prepared": "false",
    },
    "RecordBatchOptions": {
        "producer.id": FIXED_ID,
        "producer.epoch": "0 1 2",
        "base_sequence": "next next next next repeat 0 1 2147483646",
        "transactional": "true",
        "codec": CODEC,
        "compression_level": "1",
        "base_offset": "0 3",
        "leader_epoch": EPOCH,
        "timestamp_type": "kLogAppendTime:1",
        "log_append_time": TIME,
    },
    "RecordInput": {
        "timestamp_ms": TIME,
        "key": "k1 k2 k3 k*0 null",
        "value": "null v*0 v*300 v*6000",
        "headers": "x x,null",
    },
    "RemoteOptions": {
        "store": "true",
        "cache_bytes": "0",
        "copier_threads": "1",
        "reader_threads": "1",
        "interval_ms": "0 3600000",
        "block_bytes": "4096",
        "upload_wait_ms_max": "0",
    },
    "ScrubOptions": {"from": "3", "on_read": "true"},
    "StoreOptions": {
        "data_dirs": "/data,/second",
        "background": "false",
        "retention_interval_ms": "0 600000",
        "producer_expiry_interval_ms": "0 20000",
        "compaction_interval_ms": "0 600000",
        "open_files_max": "8",
        "recovery_threads": "1 4",
        "broker_epoch": "3",
        "cluster_id": "AQIDBAUGBwgJCgsMDQ4PEA",
        "node_id": "1",
        "commit": "kPerLog:0 kSharedJournal:1",
        "journal_bytes_max": "0 262144",
        "reserve_bytes": "65536",
        "maintenance": "true",
        "shards_per_directory": "2",
        "journal_memory_bytes": "16384",
        "must_exist": "true",
        "verify_identity": "true",
        "sets_aside_corrupt_journal": "true",
        "queue_memory_bytes": "65536",
        "index_memory_bytes": "0",
        "close_maintenance_ms": "0",
    },
    "SubscribeOptions": CONSUMER,
    "TieringConsent": {"log_start": "0 3", "switch_serial": "1", "awaited_serial": "1"},
    "TopicOptions": {"partitions": "2 2 3", **CONFIG},
}
