// Record batches, format v2 (magic 2): a zero-copy view, record decoding and a builder.
//
// FORMAT  see docs/internals/file-formats.md#record-batch.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/batch_header.h"
#include "oncelog/buffer.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// A key or value. Null (nullopt) differs from empty.
using OptionalBytes = std::optional<std::span<const std::byte>>;

struct RecordHeaderView {
  std::string_view key;  ///< UTF-8 by contract, not checked
  OptionalBytes value;

  /// The value's bytes as characters; empty if it is null.
  std::string_view value_string() const;
};

struct RecordInput;

/// One record. Keys, values and headers point into the batch (or into the RecordReader).
struct RecordView {
  Offset offset = 0;
  TimestampMs timestamp = kNoTimestamp;  ///< the batch's maximum when it has LogAppendTime
  Sequence sequence = kNoSequence;
  OptionalBytes key;
  OptionalBytes value;
  std::vector<RecordHeaderView> headers;

  /// The bytes of `key` or `value` as characters. A null one, as in a tombstone, is empty.
  std::string_view key_string() const;
  std::string_view value_string() const;
  /// The record for Producer::send or RecordBatchBuilder::add, with its timestamp, headers and
  /// nulls. It points to the same bytes.
  RecordInput to_input() const;
};

/// Bounds on the memory used for decoding, whatever a batch claims. Client and coordinator appends
/// are held to the default counts, so their batches can be read with the defaults.
struct DecompressLimits {
  /// Decompressed size of one batch. Beyond it the error is kCorruptBatch with the errno EMSGSIZE,
  /// which distinguishes it from corruption. A zstd frame may have a window of up to 128 MiB, which
  /// covers all levels up to 22.
  std::int64_t batch_bytes_max = 128LL << 20;
  /// Records of one batch that are decoded at once; kMessageTooLarge beyond it.
  std::int32_t records_max = 2'000'000;
  /// Record headers of one batch, over all its records; kMessageTooLarge beyond it.
  std::int32_t headers_max = 4'000'000;
  /// `visible_records` decodes no further batch once it holds this much memory plus 64 times the
  /// page's stored size, and returns kMessageTooLarge.
  std::int64_t page_bytes_max = 256LL << 20;
};

/// A non-owning view of one batch.
///
/// LIFETIME  borrows the bytes.
/// THREADS  immutable.
class RecordBatchView {
 public:
  /// Parses the first batch in `bytes`. Does not check the CRC. For magic 0 and 1, see
  /// oncelog/message_set.h.
  ///
  /// Errors:
  /// - kCorruptBatch: the header is incomplete, the length is below 49 or exceeds `bytes`, or the
  ///   magic is not 2.
  static Result<RecordBatchView> parse(std::span<const std::byte> bytes);

  const BatchHeader& header() const { return header_; }
  /// The whole batch, including its header.
  std::span<const std::byte> bytes() const { return bytes_; }
  /// The records area, possibly compressed.
  std::span<const std::byte> payload() const { return bytes_.subspan(kBatchHeaderBytes); }
  /// Whether the stored CRC-32C matches the batch.
  bool crc_matches() const;

 private:
  RecordBatchView(const BatchHeader& header, std::span<const std::byte> bytes)
      : header_(header), bytes_(bytes) {}
  BatchHeader header_;
  std::span<const std::byte> bytes_;
};

/// Iterates over the records of one batch, decompressing them first if necessary.
///
/// Errors of `open` and `next`:
/// - kInvalidRecord: a record is malformed, or the record count is wrong.
/// - kCorruptBatch: decompression failed or exceeded its limit.
/// - kMessageTooLarge: a count exceeds DecompressLimits.
///
/// LIFETIME  borrows the batch. A RecordView is valid until the reader is destroyed. Move-only.
class RecordReader {
 public:
  RecordReader(const RecordReader&) = delete;
  RecordReader& operator=(const RecordReader&) = delete;
  RecordReader(RecordReader&&) = default;
  RecordReader& operator=(RecordReader&&) = default;
  ~RecordReader() = default;
  static Result<RecordReader> open(const RecordBatchView& batch,
                                   const DecompressLimits& limits = {});
  /// Returns the next record, or nullopt once exactly `record_count` records have consumed the
  /// whole payload.
  Result<std::optional<RecordView>> next();
  /// Takes the decompressed bytes that the views point into, so that they can outlive the reader.
  std::vector<std::byte> release_storage() && { return std::move(decompressed_); }

 private:
  RecordReader() = default;
  BatchHeader header_;
  std::vector<std::byte> decompressed_;
  std::span<const std::byte> rest_;
  std::int32_t read_count_ = 0;
  std::int32_t headers_max_ = 0;
  std::int32_t header_count_ = 0;
};

/// All records of a batch at once. See RecordReader for errors. Move-only: a copy's views would
/// point into the original.
struct Records {
  Records() = default;
  Records(const Records&) = delete;
  Records& operator=(const Records&) = delete;
  Records(Records&&) = default;
  Records& operator=(Records&&) = default;
  ~Records() = default;
  std::vector<std::byte> storage;  ///< decompressed bytes that the views may point into
  std::vector<RecordView> records;
};
Result<Records> read_records(const RecordBatchView& batch, const DecompressLimits& limits = {});

struct ProducerIdentity {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  friend bool operator==(const ProducerIdentity&, const ProducerIdentity&) = default;
};

struct RecordHeaderInput {
  std::string_view key;
  std::optional<std::string_view> value = std::nullopt;
};

/// One record to be added to a batch.
struct RecordInput {
  TimestampMs timestamp_ms = kNoTimestamp;
  std::optional<std::string_view> key = std::nullopt;
  std::optional<std::string_view> value = std::nullopt;
  std::vector<RecordHeaderInput> headers = {};
};

struct RecordBatchOptions {
  ProducerIdentity producer = {};
  Sequence base_sequence = kNoSequence;
  bool transactional = false;
  Codec codec = Codec::kNone;
  int compression_level = 0;  ///< 0: the codec's default
  Offset base_offset = 0;     ///< 0 for client appends; the log assigns
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  TimestampType timestamp_type = TimestampType::kCreateTime;
  TimestampMs log_append_time = kNoTimestamp;  ///< with kLogAppendTime: max timestamp
};

/// Builds one batch. Records get consecutive offsets; the base timestamp is the first record's.
///
///   RecordBatchBuilder batch;
///   batch.add({.timestamp_ms = now, .key = "k", .value = "v"});
///   Buffer bytes = std::move(batch).finish();
///
/// A batch needs a producer only for retries and transactions. Take its id and epoch from
/// `TransactionCoordinator::init_producer` in each run.
class RecordBatchBuilder {
 public:
  explicit RecordBatchBuilder(const RecordBatchOptions& options = {});
  /// Appends a record; its bytes are copied.
  void add(const RecordInput& record);
  /// Appends a record at an explicit offset delta, to rebuild a batch. Deltas must increase.
  void add_at(std::int32_t offset_delta, const RecordInput& record);
  std::int32_t record_count() const { return record_count_; }
  /// Size of the batch if it were finished now, uncompressed, in bytes.
  std::size_t size_bytes() const { return kBatchHeaderBytes + records_.size(); }
  /// Encodes the header and CRC, and leaves the builder empty.
  /// REQUIRES: at least one record was added, and the options are valid.
  Buffer finish() &&;

 private:
  RecordBatchOptions options_;
  std::vector<std::byte> records_;
  std::int32_t record_count_ = 0;
  std::int32_t last_offset_delta_ = -1;
  TimestampMs base_timestamp_ = kNoTimestamp;
  TimestampMs max_timestamp_ = kNoTimestamp;
};

}  // namespace oncelog
