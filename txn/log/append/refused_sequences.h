// Keeps a producer's batches in order after a refusal, while the log does not know that producer.
//
// The sequence of a known producer orders its batches. An unknown producer may start at any
// sequence, because it may have expired or come from another cluster. Suppose that it pipelines two
// batches, and a full queue refuses the first. If the log stored the second, it would refuse the
// first one's retry for ever. Worse, librdkafka takes the success of a batch as proof that the
// earlier ones are stored, and reports them as delivered.
//
// So the log notes the sequence of a batch that gets a retriable error, and refuses the producer's
// later sequences. A note ends when the log knows the producer, and does not apply to another
// epoch. It also ends two minutes after the last refusal of its sequence, which is the clients'
// default delivery timeout, so that a producer that gives a batch up is not locked out.
//
// The refusing thread adds the note itself, before it reports the error. A message to the shard
// would take memory without limit while the shard is stalled. That thread cannot see the producer
// state, so it notes every producer, and the next append drops the notes of the known ones.
//
// If there is no room for a note, the log cannot say whose batch is missing. For two minutes, it
// then asks each unknown producer without a note to retry, unless that starts at sequence 0.
//
// THREADS  any. Nothing is stored, so the notes survive a reload of the log but not a restart.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "oncelog/batch_header.h"
#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/producer_table.h"
#include "storage/base/thread_annotations.h"

namespace oncelog {

/// Whether Kafka's clients send a batch again after this error.
bool is_retried_by_clients(ErrorCode code) noexcept;

class RefusedSequences {
 public:
  static constexpr std::size_t kNotesMax = 16'384;
  static constexpr std::int64_t kLifetimeNs = 120'000'000'000;

  explicit RefusedSequences(Clock& clock) : clock_(clock) {}

  /// Ignores a batch without a producer or a sequence.
  void add(const BatchHeader& refused) ONCELOG_EXCLUDES(mutex_);
  /// Drops the new notes of the producers in `known`. Without new notes, this is one load.
  void drop_known(const ProducerTable& known) ONCELOG_EXCLUDES(mutex_) {
    if (has_new_.load(std::memory_order_relaxed)) drop_new_known(known);
  }
  /// Checks a client's batch whose producer the log does not know.
  /// Errors:
  /// - kOutOfOrderSequence: an earlier batch was refused.
  /// - kBusy: an earlier batch may have been refused without a note.
  Status check(const BatchHeader& header) ONCELOG_EXCLUDES(mutex_);
  /// The log has accepted a batch or a marker of this producer.
  void on_stored(ProducerId producer_id) ONCELOG_EXCLUDES(mutex_);

 private:
  struct Note {
    std::int64_t end_ns = 0;
    std::uint32_t crc = 0;  // identifies the retry, if corruption has changed the noted sequence
    Sequence sequence = 0;
    ProducerEpoch epoch = kNoProducerEpoch;
  };

  void drop_new_known(const ProducerTable& known) ONCELOG_EXCLUDES(mutex_);
  void drop_expired(std::int64_t now_ns) ONCELOG_REQUIRES(mutex_);

  std::atomic<bool> has_new_{false};
  std::atomic<bool> is_used_{false};  // there may be notes, or a lost one
  Clock& clock_;
  Mutex mutex_;
  std::map<ProducerId, Note> notes_ ONCELOG_GUARDED_BY(mutex_);
  std::vector<ProducerId> new_ ONCELOG_GUARDED_BY(mutex_);  // not yet looked up in the log
  std::int64_t lost_note_end_ns_ ONCELOG_GUARDED_BY(mutex_) = INT64_MIN;
  std::int64_t next_sweep_ns_ ONCELOG_GUARDED_BY(mutex_) = INT64_MIN;
};

}  // namespace oncelog
