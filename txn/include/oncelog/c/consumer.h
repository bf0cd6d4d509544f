// C API: a consumer of explicitly assigned partitions.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/offsets.h"

#ifdef __cplusplus
extern "C" {
#endif

/// Use it from one thread at a time, except for `oncelog_consumer_wake_up`.
typedef struct oncelog_consumer oncelog_consumer;

/// Positions for `oncelog_consumer_seek`, with the values of ListOffsets.
enum {
  ONCELOG_SEEK_LATEST = -1,
  ONCELOG_SEEK_EARLIEST = -2,
};

/// Assigns open logs to a new consumer, which reads committed records unless isolation.level says
/// otherwise. With the setting group.id it starts at the group's offsets and needs `offsets`, which
/// is otherwise optional, as is `config`. Blocks. See oncelog::Consumer::open.
oncelog_error* oncelog_consumer_open(oncelog_store* store, oncelog_offsets* offsets,
                                     const oncelog_partition* names, size_t count,
                                     const oncelog_config* config, oncelog_consumer** consumer);
/// Reads the next `*count` records and advances the positions past all of them. Waits up to
/// `timeout_ms` for records, or without a limit if it is -1; `*count` is 0 if none arrive. With
/// driver=caller, another thread must poll the store meanwhile. See oncelog::Consumer::poll.
oncelog_error* oncelog_consumer_poll(oncelog_consumer* consumer, int64_t timeout_ms, size_t* count);
/// Returns a record of the last poll and, in the optional `name`, its partition. The pointers are
/// valid until the next poll, seek or commit, and the `headers` array until the next record.
oncelog_error* oncelog_consumer_record(oncelog_consumer* consumer, size_t index,
                                       oncelog_record* record, oncelog_partition* name);
/// Returns the next offset to read in an assigned partition. See oncelog::Consumer::positions.
oncelog_error* oncelog_consumer_position(oncelog_consumer* consumer, const char* topic,
                                         int32_t partition, int64_t* offset);
/// Sets the position to an offset, ONCELOG_SEEK_EARLIEST or ONCELOG_SEEK_LATEST. See
/// oncelog::Consumer::seek.
oncelog_error* oncelog_consumer_seek(oncelog_consumer* consumer, const char* topic,
                                     int32_t partition, int64_t offset);
/// Durably commits the positions for the group. Blocks. See oncelog::Consumer::commit.
oncelog_error* oncelog_consumer_commit(oncelog_consumer* consumer);
void oncelog_consumer_free(oncelog_consumer* consumer);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
