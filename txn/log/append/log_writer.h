// The state that appends advance: the segment writer, the producer state at the accepted end, and
// the callers that wait for an offset.
//
// INVARIANTS  I2 and I3; see Watermarks and ReadView.
// THREADS  the shard's driver.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/producer_state.h"
#include "index/sidecar.h"
#include "storage/segment/watermarks.h"
#include "storage/writer/segment_writer.h"
#include "txn/log/append/ack_queue.h"
#include "txn/log/append/long_polls.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

class LogWriter {
 public:
  explicit LogWriter(const LogContext& log);

  /// Continues at the end of a recovered log, with a SegmentWriter of these arguments.
  /// REQUIRES: the segment set is loaded, and an earlier writer has released its files.
  template <class... Arguments>
  void load(ProducerState producers, Arguments&&... writer) {
    const bool is_reload = segment_writer_.has_value();
    segment_writer_.emplace(std::forward<Arguments>(writer)...);
    continue_with(std::move(producers), is_reload);
  }

  /// A reload replaces the segment writer, so do not keep the reference.
  SegmentWriter& segment_writer() { return *segment_writer_; }
  ProducerState& producers() { return producers_; }
  const ProducerState& producers() const { return producers_; }
  AckQueue& acks() { return acks_; }
  LongPolls& polls() { return polls_; }
  const Watermarks& ends() const { return segment_writer_->watermarks(); }
  /// Returns whether the segment writer is idle, and makes sure that it will be unless more is
  /// appended.
  bool drain();

  /// The end that a reload after a failed write keeps: everything that is acknowledged, visible to
  /// readers or durable.
  Offset retained_end() const;
  Offset acknowledged_end() const { return acknowledged_end_; }
  OffsetSnapshot current_offsets() const;
  /// Publishes the current offsets to readers, and completes the calls that waited for them.
  void publish();
  /// As `publish`, and reads in progress start over.
  void publish_generation();
  /// Publishes a list from which segments were removed.
  void publish_list(const std::shared_ptr<SegmentList>& list);
  /// The batches below `end` are indexed, and are in a file or in the write buffer.
  void on_readable(Offset end, bool is_staged);
  /// Advances the high watermark as the visibility option allows, unless the embedder sets it.
  void update_high_watermark();
  Result<Offset> set_high_watermark(Offset offset);

  /// Starts a sync of the segments that covers everything accepted so far.
  void start_sync();
  void flush(Done done, FlushKind kind);
  /// A kDurable flush for an operation that is admitted. It passes the waiting operations, because
  /// they may be waiting for that one.
  void flush_as_step(Done done);
  /// Calls `done` once the appends accepted below `end` are below the acknowledged end, or a reload
  /// has discarded them.
  void when_settled(Offset end, const Done& done);
  /// As `when_settled`, but does not sync a kWritten log.
  void when_acknowledged(Offset end, const Done& done);
  void when(LongPoll poll);
  /// The producer state at the accepted end.
  CapturedProducers capture_producers() const;
  /// An estimate of the indexes, the snapshot and the sidecar that a close would write now.
  std::int64_t state_bytes() const;

 private:
  void continue_with(ProducerState producers, bool is_reload);
  void start_flush(Done done, FlushKind kind);

  const HotState& hot_;
  SegmentSet& segments_;
  Offset acknowledged_end_ = 0;  // as published; never above `retained_end`
  LongPolls polls_;
  AckQueue acks_{0};
  ProducerState producers_;

  const LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogGate& gate_;
  std::optional<SegmentWriter> segment_writer_;  // empty until the first load
};

}  // namespace oncelog
