// Notices that a followed log was truncated below the reader's position and has grown past it
// again. Its offsets do not show that, so this compares the last record before the position.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>

#include "oncelog/inspect.h"

#include "tools/common/text.h"
#include "txn/internal/partition_follower.h"

namespace oncelog::tools {

class LastRecord {
 public:
  void remember(const RecordView& record) { known_ = digest_of(record); }

  /// For a reader that starts at `position`, and so is not concerned with earlier corruption.
  Status remember_before(const PartitionInspector& reader, Offset position) {
    known_.reset();
    if (position <= reader.offsets().log_start || position > reader.offsets().log_end) return {};
    const auto visit = [this](const RecordView& record) {
      remember(record);
      return true;
    };
    const Result<Offset> read =
        reader.read({.isolation = Isolation::kLogEnd, .end = position, .last = 1}, visit);
    return read.ok() || read.error().code == ErrorCode::kDamaged ? Status() : read.status();
  }

  /// Fails if another record now has the offset. Compaction and retention may remove the record.
  Status check(const PartitionFollower& follower, const PartitionInspector& reader) const {
    const PartitionOffsets& offsets = reader.offsets();
    if (!known_ || known_->offset < offsets.log_start || known_->offset >= offsets.log_end)
      return {};
    ONCELOG_TRY_ASSIGN(bool differs, follower.has_marker_at(known_->offset));
    ONCELOG_TRY(reader.read({known_->offset, Isolation::kLogEnd, known_->offset + 1},
                            [&](const RecordView& record) {
                              differs = digest_of(record) != known_;
                              return false;
                            }));
    if (!differs) return {};
    return make_error(ErrorCode::kOffsetOutOfRange,
                      text("the log was truncated or replaced, and now has another record at "
                           "offset {}; run consume again to read the new records",
                           known_->offset))
        .at(reader.directory().path);
  }

 private:
  struct Digest {
    Offset offset = 0;
    TimestampMs timestamp = 0;
    std::size_t key_hash = 0;
    std::size_t value_hash = 0;
    bool operator==(const Digest&) const = default;
  };

  static Digest digest_of(const RecordView& record) {
    const std::hash<std::string_view> hash;
    return {record.offset, record.timestamp, hash(record.key_string()),
            hash(record.value_string())};
  }

  std::optional<Digest> known_;
};

}  // namespace oncelog::tools
