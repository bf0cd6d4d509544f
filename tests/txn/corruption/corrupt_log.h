// A simulated log with three sealed segments and an active one, whose files a test corrupts.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"
#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {

/// A bit of a batch.
struct BatchBit {
  std::size_t byte = 0;
  int bit = 0;
};
inline constexpr BatchBit kValueBit{kBatchHeaderBytes + 10};
inline constexpr BatchBit kTimestampBit{batch_field::kCrc.end() + 15};
inline constexpr BatchBit kEpochBit{batch_field::kMagic.offset - 1, 1};
/// Adds 256 to a small base offset.
inline constexpr BatchBit kHighOffsetBit{6};
inline constexpr BatchBit kLowOffsetBit{7};

class CorruptLog : public ::testing::Test {
 protected:
  static constexpr Offset kPerSegment = 10;
  static constexpr Offset kEnd = 35;

  CorruptLog() {
    machine_.options().reserve_bytes = 0;
    options_.cleanup_compact = true;
    options_.index_interval_bytes = 100;
  }

  Status start() {
    log_.reset();
    ONCELOG_TRY(machine_.start({"/a", "/b"}));
    ONCELOG_TRY_ASSIGN(log_, machine_.store().open_log(name_, options_));
    return {};
  }
  void stop() {
    directory_ = log_->directory();
    log_.reset();
    ASSERT_OK(machine_.store().close());
  }
  /// Starts with an empty log in "/a".
  void create() {
    ASSERT_OK(start());
    ASSERT_OK(machine_.store().move_log(name_, "/a"));
    ASSERT_OK(log_->assign_leader_epoch(1));
  }
  /// Appends `kEnd` batches of equal size, one offset each, with `keys` different keys.
  void fill(int keys = 90) {
    create();
    for (Offset offset = 0; offset < kEnd; ++offset) {
      put(*log_, std::to_string(10 + offset % keys), "a value of some length");
      if (offset % kPerSegment == kPerSegment - 1) {
        ASSERT_OK(log_->roll());
      }
    }
    ASSERT_OK(log_->flush());
    machine_.run_until_idle();
  }
  /// Leaves the offsets 0, 2, 4 and 5 in the first segment.
  void fill_with_gaps() {
    create();
    for (const char* key : {"a", "x", "b", "x", "x", "c"})
      put(*log_, key, "v");
    ASSERT_OK(log_->roll());
    must_compact(*log_);
  }
  /// Appends one record in a transaction, which `abort_transaction` ends.
  void begin_transaction() {
    must_append(*log_,
                make_keyed({{"key", "aborted"}},
                           {.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true}));
  }
  void abort_transaction() {
    must_append(*log_, make_marker(7, 0, ControlType::kAbort), as_coordinator());
  }

  std::string path(Offset base, FileKind kind = FileKind::kLog) const {
    return (log_ ? log_->directory() : directory_) + '/' + file_name(kind, base);
  }
  std::vector<std::byte> bytes_of(Offset base) { return *machine_.disk().read_file(path(base)); }
  /// The position of the batch with this base offset.
  std::size_t position_of(Offset base, Offset offset) {
    const std::vector<std::byte> bytes = bytes_of(base);
    for (std::size_t at = 0;;) {
      const BatchHeader header = decode_header(std::span(bytes).subspan(at)).value();
      if (header.base_offset == offset) return at;
      at += static_cast<std::size_t>(header.size_bytes());
    }
  }
  /// Flips a bit on the disk. The next read of the file comes from there.
  void flip(Offset base, Offset offset, BatchBit bit) {
    std::vector<std::byte> bytes = bytes_of(base);
    bytes.at(position_of(base, offset) + bit.byte) ^= std::byte{1} << bit.bit;
    ASSERT_OK(machine_.disk().write_file(path(base), bytes));
  }
  /// Flips a bit in the page cache, as another process would.
  void flip_cached(Offset base, Offset offset, BatchBit bit) {
    const std::size_t at = position_of(base, offset) + bit.byte;
    const std::byte flipped = bytes_of(base).at(at) ^ (std::byte{1} << bit.bit);
    const auto file = machine_.io().files().open(path(base), OpenMode::kReadWrite).value();
    ASSERT_OK(file->write_at(static_cast<std::int64_t>(at), {&flipped, 1}));
  }
  void empty(Offset base) { ASSERT_OK(machine_.disk().write_file(path(base), {})); }
  void remove(const std::string& file) { ASSERT_OK(machine_.disk().remove_file(file)); }

  Result<FetchPage> fetch(const FetchRequest& request) { return log_->fetch(request, buffer_); }
  /// Whether `Log::integrity` names the segment.
  ::testing::AssertionResult is_reported(Offset base) const {
    const Status integrity = log_->integrity();
    if (integrity.ok()) return ::testing::AssertionFailure() << "nothing is reported";
    if (integrity.error().path == path(base)) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << to_string(integrity.error());
  }
  std::ptrdiff_t damage_events() {
    machine_.run_until_idle();
    return std::ranges::count(machine_.events(), StoreEvent::Kind::kDamaged, &StoreEvent::kind);
  }

  const TopicPartition name_{"t", 0};
  SimMachine machine_;
  LogOptions options_;
  std::shared_ptr<Log> log_;
  std::string directory_;  // while the log is closed
  FetchBuffer buffer_;
};

/// Runs a test for a flipped bit inside the CRC and for those outside it.
class AnyCorruptBit : public CorruptLog, public ::testing::WithParamInterface<BatchBit> {};
inline const auto kAnyBit = ::testing::Values(kValueBit, kTimestampBit, kEpochBit, kHighOffsetBit);

}  // namespace oncelog::testing
