// Keeps the order of a connection's batches after the broker has refused one with a retriable
// error.
//
// `Log::note_refusal` does that for a partition with an open log. But a client can learn of a new
// replica before this broker has created its log, and a log can be offline. The connection then
// remembers the refusal, and passes it to the log before the producer's next batch. Other
// connections need not know of it, because a client starts each one with its oldest unacknowledged
// batch.
//
// THREADS  the connection's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>

#include "oncelog/batch_header.h"
#include "oncelog/log.h"

namespace oncelog::tools::broker {

class RefusedBatches {
 public:
  static constexpr std::size_t kCountMax = 16'384;

  /// `log` may be null. Returns false if there is no room, so that the connection must be closed.
  bool add(const TopicPartition& name, Log* log, const BatchHeader& batch, std::int64_t now_ms);
  /// Call before `batch` is appended.
  void pass_on(Log& log, const BatchHeader& batch, std::int64_t now_ms);

 private:
  /// The topic's hash bounds the size of an entry. A collision can only delay a batch.
  using Key = std::tuple<std::size_t, std::int32_t, ProducerId, ProducerEpoch>;
  struct Entry {
    Sequence sequence = 0;
    std::int64_t end_ms = 0;
  };

  static Key key_of(const TopicPartition& name, const BatchHeader& batch);

  std::map<Key, Entry> entries_;
};

}  // namespace oncelog::tools::broker
