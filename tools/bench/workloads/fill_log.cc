// Builds batches and appends them as a replica.
#include "tools/bench/workloads/fill_log.h"

#include <string>
#include <utility>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"

#include "storage/format/batch_header.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::size_t kAppendBytes = 4 << 20;
constexpr ProducerId kOpenProducer = 1'000'000;

/// Batches with their offsets, appended many at a time as a replica does.
class BatchAppender {
 public:
  explicit BatchAppender(Log& log) : log_(log), next_(log.offsets().log_end) {}

  Status add(Buffer batch) {
    set_base_offset(batch.mutable_bytes(), next_);
    set_leader_epoch(batch.mutable_bytes(), 0);
    ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(batch.bytes()));
    next_ = view.header().next_offset();
    group_.insert(group_.end(), batch.bytes().begin(), batch.bytes().end());
    return group_.size() < kAppendBytes ? Status{} : flush();
  }
  Status flush() {
    if (group_.empty()) return {};
    Buffer bytes(std::exchange(group_, {}));
    return log_.append(std::move(bytes), {.origin = AppendOrigin::kReplica}).status();
  }

 private:
  Log& log_;
  Offset next_;
  std::vector<std::byte> group_;
};

Buffer transactional_batch(ProducerId producer, Sequence sequence) {
  RecordBatchBuilder builder(
      {.producer = {.id = producer, .epoch = 0}, .base_sequence = sequence, .transactional = true});
  builder.add({.timestamp_ms = 0, .value = "v"});
  return std::move(builder).finish();
}

Buffer abort_of(ProducerId producer) {
  return make_end_txn_marker({.id = producer, .epoch = 0}, {.type = ControlType::kAbort}, 0);
}

}  // namespace

Buffer batch_of_shape(const FillShape& shape, RecordValues& values, RecordBatchBuilder builder) {
  for (std::int64_t i = 0; i < shape.records; ++i)
    builder.add({.timestamp_ms = 0, .value = values.next()});
  return std::move(builder).finish();
}

Status fill_log(Log& log, const FillShape& shape) {
  BatchAppender appender(log);
  RecordValues values(shape.value_bytes);
  for (std::int64_t done = 0; done < shape.bytes;) {
    Buffer batch = batch_of_shape(shape, values);
    done += static_cast<std::int64_t>(batch.size());
    ONCELOG_TRY(appender.add(std::move(batch)));
  }
  return appender.flush();
}

Status fill_transactions(Log& log, const FillShape& shape) {
  const ProducerIdentity producer{.id = 1, .epoch = 0};
  BatchAppender appender(log);
  RecordValues values(shape.value_bytes);
  for (std::int64_t i = 0, done = 0; done < shape.bytes; ++i) {
    Buffer batch = batch_of_shape(
        shape, values,
        RecordBatchBuilder({.producer = producer,
                            .base_sequence = static_cast<Sequence>(i * shape.records),
                            .transactional = true}));
    done += static_cast<std::int64_t>(batch.size());
    ONCELOG_TRY(appender.add(std::move(batch)));
    const ControlType outcome = i % 10 == 0 ? ControlType::kAbort : ControlType::kCommit;
    ONCELOG_TRY(appender.add(make_end_txn_marker(producer, {.type = outcome}, 0)));
  }
  return appender.flush();
}

Status fill_aborted(Log& log, const AbortedShape& shape) {
  BatchAppender appender(log);
  ONCELOG_TRY(appender.add(transactional_batch(kOpenProducer, 0)));
  std::int64_t begun = 0;
  for (std::int64_t segment = 0; segment < shape.segments; ++segment) {
    for (std::int64_t i = 0; i < shape.per_segment; ++i) {
      for (; begun < segment * shape.per_segment + i + shape.open; ++begun) {
        const auto sequence = static_cast<Sequence>(begun / shape.open);
        ONCELOG_TRY(appender.add(transactional_batch(begun % shape.open, sequence)));
      }
      ONCELOG_TRY(appender.add(abort_of((begun - shape.open) % shape.open)));
    }
    ONCELOG_TRY(appender.flush());
    ONCELOG_TRY(log.roll().status());
  }
  return {};
}

Status abort_first(Log& log) {
  BatchAppender appender(log);
  ONCELOG_TRY(appender.add(abort_of(kOpenProducer)));
  return appender.flush();
}

}  // namespace oncelog::tools::bench
