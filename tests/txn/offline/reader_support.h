// Random appends, and a reader that counts bytes and describes all that it sees.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <random>
#include <sstream>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

inline constexpr const char* kReadPartition = "data/t-0";

/// Another process on the same disk.
class CountingReader {
 public:
  explicit CountingReader(std::shared_ptr<SimDisk> disk) : io_(std::move(disk)) {
    io_.on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kRead) bytes_ += operation.bytes;
    });
  }

  FileSystem& files() { return io_.files(); }
  PartitionInspector open(const InspectOptions& options = {}) {
    return PartitionInspector::open(files(), kReadPartition, options).value();
  }
  /// The bytes requested since the previous call.
  std::int64_t take_bytes() { return std::exchange(bytes_, 0); }

 private:
  SimIo io_;
  std::int64_t bytes_ = 0;
};

/// Plain, idempotent and transactional batches of busy and rare producers, with unordered times.
class RandomAppends {
 public:
  explicit RandomAppends(std::uint64_t seed) : random_(seed) {}

  std::int64_t below(std::int64_t end) {
    return static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(end));
  }

  void append(Log& log) {
    const std::int64_t id = below(1 + below(std::ssize(writers_)));
    Writer& writer = writers_.at(static_cast<std::size_t>(id));
    time_ms_ += below(20);
    if (writer.is_open && below(3) == 0) return end_transaction(log, id, writer);
    const bool is_plain = id == 0;
    writer.is_open = id % 2 == 1;
    RecordBatchOptions options;
    if (!is_plain) options.producer = {id, writer.epoch};
    if (!is_plain) options.base_sequence = writer.sequence;
    options.transactional = writer.is_open;
    RecordBatchBuilder builder(options);
    for (std::int64_t left = below(3); left >= 0; --left, ++writer.sequence) {
      builder.add({.timestamp_ms = time_ms_ - below(50),
                   .key = std::to_string(below(40)),
                   .value = std::string(static_cast<std::size_t>(below(600)), 'v')});
    }
    must_append(log, std::move(builder).finish());
  }
  /// Call after an expiry. Some of the producers that the log has forgotten return at sequence 0.
  void restart_expired(Log& log) {
    const LogState state = log.state().value();
    for (ProducerId id = 0; Writer & writer : writers_) {
      const bool is_known =
          std::ranges::count(state.producers, id++, &ProducerInfo::producer_id) > 0;
      if (!is_known && below(2) == 0) writer.sequence = 0;
    }
  }

 private:
  struct Writer {
    ProducerEpoch epoch = 0;
    Sequence sequence = 0;
    bool is_open = false;
  };

  void end_transaction(Log& log, ProducerId id, Writer& writer) {
    writer.is_open = false;
    if (below(5) == 0) writer = {static_cast<ProducerEpoch>(writer.epoch + 1)};
    const EndTxnMarker marker{below(6) == 0 ? ControlType::kAbort : ControlType::kCommit, 0};
    must_append(log, make_end_txn_marker({id, writer.epoch}, marker, time_ms_), as_coordinator());
  }

  std::mt19937_64 random_;
  std::array<Writer, 10> writers_{};
  TimestampMs time_ms_ = kNow;
};

inline std::string records_text(const PartitionInspector& log, const RecordReadOptions& options) {
  std::string text;
  const Result<Offset> next = log.read(options, [&](const RecordView& record) {
    text += std::to_string(record.offset) + ' ';
    return true;
  });
  return text + (next.ok() ? "next " + std::to_string(*next) : to_string(next.error())) + '\n';
}

inline std::string state_text(const LogState& state) {
  std::ostringstream out;
  out << "offsets " << state.log_start << ' ' << state.first_unstable_offset << ' '
      << state.last_stable_offset << ' ' << state.high_watermark << ' ' << state.log_end << '\n';
  for (const ProducerInfo& one : state.producers) {
    out << "producer " << one.producer_id << ' ' << one.epoch << ' ' << one.coordinator_epoch << ' '
        << one.last_timestamp << ' ' << one.txn_first_offset;
    for (const ProducerInfo::Batch& batch : one.batches) {
      out << " [" << batch.first_sequence << ' ' << batch.last_sequence << ' ' << batch.last_offset
          << ' ' << batch.timestamp;
    }
    out << '\n';
  }
  for (const OpenTxnInfo& txn : state.open_txns)
    out << "open " << txn.producer_id << ' ' << txn.first_offset << '\n';
  for (const AbortedTxnInfo& txn : state.aborted_txns) {
    out << "aborted " << txn.producer_id << ' ' << txn.first_offset << ' ' << txn.last_offset << ' '
        << txn.last_stable_offset << '\n';
  }
  for (const LeaderEpochInfo& epoch : state.leader_epochs)
    out << "epoch " << epoch.epoch << ' ' << epoch.start_offset << '\n';
  for (const SegmentInfo& one : state.segments)
    out << "segment " << one.base_offset << ' ' << one.size << ' ' << one.largest_timestamp << '\n';
  return out.str();
}

inline std::string view_text(const PartitionInspector& log) {
  std::ostringstream out;
  out << state_text(log.state().value())
      << records_text(log, {.isolation = Isolation::kReadCommitted})
      << records_text(log, {.isolation = Isolation::kReadCommitted, .last = 10})
      << records_text(log, {.isolation = Isolation::kLogEnd, .last = 10});
  const LsoExplanation lso = log.explain_lso().value();
  out << "lso " << lso.last_stable << ' ' << lso.held_records << ' ' << lso.released_to << '\n';
  for (const OpenTxnDetails& txn : lso.open) {
    out << "holder " << txn.first_offset << ' ' << txn.records << ' '
        << txn.marker_before.value_or(TxnMarkerInfo{}).offset << '\n';
  }
  for (const DamageFinding& finding : log.recovery_report().damage)
    out << to_string(finding) << '\n';
  return out.str();
}

}  // namespace oncelog::testing
