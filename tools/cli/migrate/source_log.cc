// Both passes number transactions alike: one begins at its producer's first non-empty batch.
#include "tools/cli/migrate/source_log.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "oncelog/control_record.h"

namespace oncelog::tools::migrate {
namespace {

std::int64_t length_prefix_bytes(std::size_t length) {
  return (static_cast<std::int64_t>(std::bit_width(2 * length + 1)) + 6) / 7;
}

std::int64_t prefixed_bytes(std::size_t length) {
  return length_prefix_bytes(length) + static_cast<std::int64_t>(length);
}

std::int64_t field_bytes(const OptionalBytes& bytes) {
  return prefixed_bytes(bytes ? bytes->size() : 0);
}

Result<std::optional<EndTxnMarker>> marker_in(const SegmentBatch& batch) {
  ONCELOG_TRY_ASSIGN(const Records records, batch.records());
  if (records.records.empty()) return std::optional<EndTxnMarker>();
  return decode_end_txn_marker(records.records.front());
}

Result<RecordStatistics> statistics_of(const SegmentBatch& batch, Offset log_start) {
  RecordStatistics out;
  BatchRecords records;
  ONCELOG_TRY(records.reset(batch));
  while (true) {
    ONCELOG_TRY_ASSIGN(const RecordView* const record, records.next());
    if (record == nullptr) break;
    if (record->offset < log_start) continue;
    const std::int64_t bytes = record_bytes(*record);
    ++out.records;
    out.bytes += bytes;
    out.largest_bytes = std::max(out.largest_bytes, bytes + std::int64_t{kBatchHeaderBytes});
    out.key_and_headers_bytes_max =
        std::max(out.key_and_headers_bytes_max, bytes - field_bytes(record->value));
    out.headers_max = std::max<std::int64_t>(out.headers_max, std::ssize(record->headers));
    if (!record->key) ++out.keyless;
    if (record->timestamp == 0) ++out.zero_timestamps;
    if (record->timestamp != kNoTimestamp) out.oldest = std::min(out.oldest, record->timestamp);
    out.newest = std::max(out.newest, record->timestamp);
  }
  if (out.records == 0) return out;
  out.stored_bytes = batch.header.size_bytes();
  out.codec = static_cast<Codec>(batch.header.codec_bits());
  return out;
}

class Survey {
 public:
  explicit Survey(const LogFiles& files) : next_offset_(files.log_start) {
    static_cast<LogFiles&>(log_) = files;
  }

  Status add(const SegmentBatch& batch) {
    const BatchHeader& header = batch.header;
    // The header of a compressed legacy batch does not give its first offset.
    if (header.magic == 2) note_gap_before(header.base_offset);
    next_offset_ = std::max(next_offset_, header.next_offset());
    if (header.is_control()) {
      ONCELOG_TRY_ASSIGN(const auto marker, marker_in(batch));
      if (marker)
        log_.coordinator_epoch_max =
            std::max(log_.coordinator_epoch_max, marker->coordinator_epoch);
      const auto found = pending_.find(header.producer_id);
      if (!marker || found == pending_.end()) return {};
      if (marker->type == ControlType::kCommit) commit(found->second);
      pending_.erase(found);
      return {};
    }
    mix(header.base_offset);
    mix(header.crc);
    ONCELOG_TRY_ASSIGN(const RecordStatistics statistics, statistics_of(batch, log_.log_start));
    if (!header.is_transactional() || header.record_count == 0) {
      log_.committed.add(statistics);
      return {};
    }
    const auto [entry, begins] = pending_.try_emplace(
        header.producer_id, Pending{log_.outcomes.size(), header.base_offset, 0, {}});
    if (begins) log_.outcomes.push_back(false);
    entry->second.epoch = header.producer_epoch;
    entry->second.statistics.add(statistics);
    return {};
  }

  SourceLog finish(const OpenTxnLookup& status_of) && {
    note_gap_before(log_.log_end);
    for (const auto& [id, transaction] : pending_) {
      const ProducerIdentity producer{id, transaction.epoch};
      const OpenTxnStatus status = status_of(producer);
      if (status == OpenTxnStatus::kCommitting) commit(transaction);
      log_.open.push_back(
          {producer, transaction.first_offset, transaction.statistics.records, status});
    }
    mix(log_.log_start);
    mix(log_.committed.records);
    log_.fingerprint = static_cast<std::int64_t>(hash_ >> 1);
    return std::move(log_);
  }

 private:
  struct Pending {
    std::size_t number = 0;
    Offset first_offset = 0;
    ProducerEpoch epoch = 0;
    RecordStatistics statistics;
  };

  void commit(const Pending& transaction) {
    log_.outcomes[transaction.number] = true;
    log_.committed.add(transaction.statistics);
  }
  void note_gap_before(Offset offset) {
    if (offset > next_offset_ && !log_.first_gap) log_.first_gap = next_offset_;
  }
  void mix(std::int64_t value) {
    hash_ = (std::rotl(hash_, 23) ^ static_cast<std::uint64_t>(value)) * 0x9e3779b97f4a7c15U;
  }

  SourceLog log_;
  std::map<ProducerId, Pending> pending_;
  Offset next_offset_;
  std::uint64_t hash_ = 1;
};

}  // namespace

void RecordStatistics::add(const RecordStatistics& other) {
  records += other.records;
  bytes += other.bytes;
  stored_bytes += other.stored_bytes;
  largest_bytes = std::max(largest_bytes, other.largest_bytes);
  headers_max = std::max(headers_max, other.headers_max);
  key_and_headers_bytes_max = std::max(key_and_headers_bytes_max, other.key_and_headers_bytes_max);
  keyless += other.keyless;
  zero_timestamps += other.zero_timestamps;
  oldest = std::min(oldest, other.oldest);
  newest = std::max(newest, other.newest);
  if (other.codec != Codec::kNone) codec = other.codec;
}

std::int64_t record_bytes(const RecordView& record) {
  constexpr std::int64_t kAttributesAndDeltas = 3;
  std::int64_t bytes = kAttributesAndDeltas + field_bytes(record.key) + field_bytes(record.value) +
                       length_prefix_bytes(record.headers.size());
  for (const RecordHeaderView& header : record.headers)
    bytes += prefixed_bytes(header.key.size()) + field_bytes(header.value);
  return prefixed_bytes(static_cast<std::size_t>(bytes));
}

Result<SourceLog> survey_log(const LogFiles& files, const OpenTxnLookup& status_of,
                             const std::function<void(std::int64_t)>& on_bytes) {
  Survey survey(files);
  BatchStream batches(files);
  while (true) {
    ONCELOG_TRY_ASSIGN(const SegmentBatch* const batch, batches.next());
    if (batch == nullptr) return std::move(survey).finish(status_of);
    if (Status added = survey.add(*batch); !added.ok())
      return std::move(added).error().at(batches.segment().path, batch->position);
    on_bytes(batch->header.size_bytes());
  }
}

CommittedRecords::CommittedRecords(const SourceLog& log, Offset from)
    : log_(log), from_(std::max(from, log.log_start)), batches_(log) {}

Result<const RecordView*> CommittedRecords::next() {
  while (true) {
    ONCELOG_TRY_ASSIGN(const RecordView* const record, records_.next());
    if (record != nullptr) {
      if (record->offset >= from_) return record;
      continue;
    }
    ONCELOG_TRY_ASSIGN(const SegmentBatch* const batch, batches_.next());
    if (batch == nullptr) return nullptr;
    ONCELOG_TRY_ASSIGN(const bool committed, is_committed(*batch));
    if (committed && batch->header.last_offset() >= from_) ONCELOG_TRY(records_.reset(*batch));
  }
}

Result<bool> CommittedRecords::is_committed(const SegmentBatch& batch) {
  const BatchHeader& header = batch.header;
  if (header.is_control()) {
    ONCELOG_TRY_ASSIGN(const auto marker, marker_in(batch));
    if (marker) open_.erase(header.producer_id);
    return false;
  }
  if (!header.is_transactional() || header.record_count == 0) return true;
  const auto [entry, begins] = open_.try_emplace(header.producer_id);
  if (begins) {
    if (transactions_ == log_.outcomes.size())
      return make_error(ErrorCode::kIo, "the source changed during the migration").at(log_.path);
    entry->second = log_.outcomes[transactions_++];
  }
  return entry->second;
}

}  // namespace oncelog::tools::migrate
