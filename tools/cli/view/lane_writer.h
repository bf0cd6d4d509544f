// Writes one lane of a picture: rows of batches and of transactions, neighbours merged.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "oncelog/batch_header.h"

#include "tools/cli/view/picture.h"

namespace oncelog::tools {

/// A transaction as it is drawn.
struct TxnSpan {
  ProducerId producer_id = kNoProducerId;
  std::int64_t begin = 0;
  std::int64_t end = 0;
  Offset first_offset = 0;
  Offset last_offset = 0;
  std::int64_t records = 0;
  std::int64_t batches = 0;
  TxnState state = TxnState::kOpen;
  std::int64_t count = 1;  ///< transactions drawn as this one
};

class LaneWriter {
 public:
  /// Offsets are written as distances from `origin`. `merged_bytes`: as in Picture.
  LaneWriter(PictureLane& lane, Offset origin, std::int64_t merged_bytes)
      : lane_(lane), origin_(origin), merged_bytes_(merged_bytes) {}

  /// `begin`: where the batch stands in the picture.
  void add_batch(const BatchHeader& header, BatchKind kind, std::int64_t begin);
  void add_txn(const TxnSpan& txn);
  void finish();

 private:
  struct BatchRow {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    Offset offset = 0;
    Offset next_offset = 0;
    std::int64_t records = 0;
    std::int64_t batches = 0;
    BatchKind kind = BatchKind::kPlain;
    BatchHeader header;  ///< of its first batch
    TimestampMs time = kNoTimestamp;
  };
  void put_batches();
  void put_txns();

  PictureLane& lane_;
  const Offset origin_;
  const std::int64_t merged_bytes_;
  std::optional<BatchRow> batches_;  // not written yet
  std::optional<TxnSpan> txns_;
  std::array<std::int64_t, kBatchColumns.size()> last_batches_{};  // as written
  std::array<std::int64_t, kTxnColumns.size()> last_txns_{};
};

}  // namespace oncelog::tools
