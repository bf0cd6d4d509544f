// Rereads segments from the device, checks their CRCs, and compares them with their summaries.
//
// The summary covers the 17 bytes of each batch header that the CRC does not. Indexes are compared
// with the batches. Wrong ones are rewritten by the shard, which knows whether the segment still
// exists.
#include "txn/log/maintenance/log_scrub.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "index/producer_snapshot.h"
#include "recovery/analysis/replay.h"
#include "recovery/analysis/segment_build.h"
#include "recovery/plan/index_check.h"
#include "recovery/plan/verified_reader.h"
#include "storage/base/assert.h"
#include "storage/io/background_thread.h"
#include "storage/io/shortage.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/maintenance/device_file.h"

namespace oncelog {
namespace {

constexpr std::size_t kFindingsMax = 1000;
constexpr std::int64_t kProgressBytes = 1 << 20;

class SegmentScrub {
 public:
  SegmentScrub(const ScrubbedLog& log, const ScrubbedSegment& scrubbed, const ScrubOptions& options,
               ScrubReport& report)
      : files_(log.files),
        stop_(log.stop),
        directory_(log.directory),
        scrubbed_(scrubbed),
        base_(scrubbed.summary.base_offset),
        options_(options),
        report_(report),
        build_(base_, log.build) {}

  /// Returns false if `on_read` or a cancellation stopped the scrub.
  Result<bool> run();
  bool is_cancelled() const { return is_cancelled_; }
  /// Returns a correct set of indexes if one was wrong and could be rebuilt; otherwise null.
  std::shared_ptr<SegmentIndexes> take_indexes() { return std::move(indexes_); }
  const std::vector<ScrubFinding>& findings() const { return findings_; }
  /// See `SegmentFault`.
  Offset unconfirmed_end() const { return unconfirmed_end_; }

 private:
  Result<std::vector<std::byte>> read_index(FileKind kind) const;
  template <class Check>
  Status load(FileKind kind, std::optional<Check>& check) const;
  Result<bool> read_batches(File& log);
  bool report_progress(std::int64_t position);
  Status check_file_size(File& log);
  template <class Check>
  bool is_wrong(const std::optional<Check>& check, FileKind kind);
  Result<bool> is_txn_index_wrong();
  Result<bool> has_wrong_txn_entry(File& log);
  Result<std::unique_ptr<TxnIndex>> derive_txn_index(File& log) const;
  void add(FileKind kind, std::int64_t position, Offset offset, std::string what);

  FileSystem& files_;
  const std::stop_token& stop_;
  const std::string& directory_;
  const ScrubbedSegment& scrubbed_;
  const Offset base_;
  const ScrubOptions& options_;
  ScrubReport& report_;
  std::vector<ScrubFinding> findings_;
  SegmentBuild build_;
  std::optional<OffsetIndexCheck> offsets_;
  std::optional<TimeIndexCheck> times_;
  std::unique_ptr<TxnIndex> txns_;  // from the file, or rebuilt if that is wrong
  std::shared_ptr<SegmentIndexes> indexes_;
  std::int64_t reported_bytes_ = 0;  // bytes reported to `on_read`
  Offset unconfirmed_end_ = kNoOffset;
  bool is_cancelled_ = false;
};

void SegmentScrub::add(FileKind kind, std::int64_t position, Offset offset, std::string what) {
  findings_.push_back({file_name(kind, base_), position, offset, std::move(what), false});
}

Result<std::vector<std::byte>> SegmentScrub::read_index(FileKind kind) const {
  DeviceFile file(files_, directory_ + '/' + file_name(kind, base_));
  return read_whole_file(file, kSegmentBytesMax);
}

/// A missing file fails its check, unless the segment is empty. Recovery has the same rule.
template <class Check>
Status SegmentScrub::load(FileKind kind, std::optional<Check>& check) const {
  const auto bytes = read_index(kind);
  if (bytes.ok()) {
    check.emplace(*bytes, base_);
  } else if (bytes.error().code == ErrorCode::kNotFound &&
             scrubbed_.summary.last_batch_position < 0) {
    check.emplace(std::span<const std::byte>(), base_);
  } else if (bytes.error().code == ErrorCode::kNotFound) {
    check.emplace(IndexFault{-1, "missing"});
  } else if (bytes.error().code == ErrorCode::kDamaged) {
    check.emplace(IndexFault{bytes.error().position, bytes.error().message});
  } else {
    return bytes.error();
  }
  return {};
}

bool SegmentScrub::report_progress(std::int64_t position) {
  const std::int64_t more = position - reported_bytes_;
  report_.bytes += more;
  reported_bytes_ = position;
  yield_cpu();
  if (options_.on_read && !options_.on_read(more)) return false;
  is_cancelled_ = stop_.stop_requested();
  return !is_cancelled_;
}

Result<bool> SegmentScrub::read_batches(File& log) {
  VerifiedReader reader(log, scrubbed_.summary);
  for (;;) {
    Result<std::optional<ScannedBatch>> next = reader.next();
    if (const std::optional<SegmentFault>& fault = reader.fault()) {
      add(FileKind::kLog, fault->error.position, fault->error.offset, fault->error.message);
      unconfirmed_end_ = fault->unconfirmed_end;
      break;
    }
    if (!next.ok()) return std::move(next).failure();
    const std::optional<ScannedBatch>& batch = *next;
    if (!batch) break;
    if (scrubbed_.is_saved) build_.add_to_indexes(*batch);
    if (offsets_) offsets_->add(*batch);
    if (times_) times_->add(*batch);
    if (scrubbed_.is_sealed) ++report_.batches;
    if (reader.position() - reported_bytes_ >= kProgressBytes &&
        !report_progress(reader.position()))
      return false;
  }
  if (scrubbed_.is_sealed && !reader.fault()) ONCELOG_TRY(check_file_size(log));
  return report_progress(reader.position());
}

Status SegmentScrub::check_file_size(File& log) {
  const SidecarSegment& summary = scrubbed_.summary;
  ONCELOG_TRY_ASSIGN(const FileStat stat, log.stat());
  if (stat.size == summary.size) return {};
  add(FileKind::kLog, summary.size, end_offset_of(summary),
      "holds " + std::to_string(stat.size) + " bytes, not " + std::to_string(summary.size));
  return {};
}

template <class Check>
bool SegmentScrub::is_wrong(const std::optional<Check>& check, FileKind kind) {
  if (!check || !check->fault()) return false;
  add(kind, check->fault()->position, kNoOffset, check->fault()->what);
  return true;
}

/// Compares the file with the summary. If that has no hash, `has_wrong_txn_entry` finds more.
Result<bool> SegmentScrub::is_txn_index_wrong() {
  const auto bytes = read_index(FileKind::kTxnIndex);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound) {
    txns_ = std::make_unique<TxnIndex>(base_);
    if (scrubbed_.summary.aborted_count == 0) return false;
    add(FileKind::kTxnIndex, -1, kNoOffset, "missing");
    return true;
  }
  if (!bytes.ok() && bytes.error().code != ErrorCode::kDamaged) return bytes.error();
  auto index = bytes.ok() ? TxnIndex::decode(*bytes, base_)
                          : Result<std::unique_ptr<TxnIndex>>(bytes.error());
  if (!index.ok()) {
    add(FileKind::kTxnIndex, index.error().position, kNoOffset, index.error().message);
    return true;
  }
  const bool same = matches_aborted(scrubbed_.summary, **index);
  txns_ = std::move(index).value();
  if (!same) add(FileKind::kTxnIndex, -1, kNoOffset, "entries changed after they were written");
  return !same;
}

/// Rebuilds the transaction index from the producer snapshot at the segment's base offset. Returns
/// null if there is no usable snapshot, or if the result does not match the summary.
Result<std::unique_ptr<TxnIndex>> SegmentScrub::derive_txn_index(File& log) const {
  Replay replay({.producers = {}, .high_watermark = end_offset_of(scrubbed_.summary)});
  if (base_ > 0) {
    const auto snapshot = load_producer_snapshot(
        files_, directory_ + '/' + file_name(FileKind::kSnapshot, base_), base_);
    if (!snapshot.ok() && is_shortage(snapshot.error())) return snapshot.error();
    if (!snapshot.ok()) return std::unique_ptr<TxnIndex>();
    replay.adopt(*snapshot, base_, false);
  }
  std::vector<AbortedTxn> aborted;
  VerifiedReader reader(log, scrubbed_.summary);
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, reader.next());
    if (!batch) break;
    replay.add(*batch, aborted);
  }
  auto index = std::make_unique<TxnIndex>(base_);
  for (const AbortedTxn& txn : aborted)
    index->append(txn);
  const bool same = matches_aborted(scrubbed_.summary, *index);
  return same ? std::move(index) : nullptr;
}

/// Whether an entry of the file differs from the rebuilt index. False if that cannot be rebuilt.
Result<bool> SegmentScrub::has_wrong_txn_entry(File& log) {
  ONCELOG_ASSERT(txns_ != nullptr);
  if (scrubbed_.summary.aborted_count == 0 || scrubbed_.summary.aborted_hash != 0) return false;
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<TxnIndex> derived, derive_txn_index(log));
  for (std::size_t i = 0; derived != nullptr && i < derived->size(); ++i) {
    const AbortedTxn right = derived->entry(i);
    const AbortedTxn found = txns_->entry(i);
    if (right.producer_id == found.producer_id && right.first_offset == found.first_offset &&
        right.last_offset == found.last_offset) {
      continue;
    }
    add(FileKind::kTxnIndex, -1, right.first_offset,
        "entry does not match the aborted transaction in the log");
    return true;
  }
  return false;
}

Result<bool> SegmentScrub::run() {
  DeviceFile log(files_, directory_ + '/' + file_name(FileKind::kLog, base_),
                 scrubbed_.segment->unwritten_tail());
  if (scrubbed_.is_saved) {
    ONCELOG_TRY(load(FileKind::kOffsetIndex, offsets_));
    ONCELOG_TRY(load(FileKind::kTimeIndex, times_));
  }
  ONCELOG_TRY_ASSIGN(const bool wants_more, read_batches(log));
  if (!wants_more) return false;
  if (scrubbed_.is_sealed) ++report_.segments;
  if (!findings_.empty() || !scrubbed_.is_saved) return true;
  offsets_->finish();
  times_->finish(true);
  const bool offsets_wrong = is_wrong(offsets_, FileKind::kOffsetIndex);
  const bool times_wrong = is_wrong(times_, FileKind::kTimeIndex);
  ONCELOG_TRY_ASSIGN(bool txns_wrong, is_txn_index_wrong());
  if (!txns_wrong) {
    ONCELOG_TRY_ASSIGN(txns_wrong, has_wrong_txn_entry(log));
  }
  if (!offsets_wrong && !times_wrong && !txns_wrong) return true;
  if (txns_wrong) {
    ONCELOG_TRY_ASSIGN(txns_, derive_txn_index(log));
  }
  if (txns_ == nullptr) return true;
  build_.close_time_index();
  indexes_ = std::make_shared<SegmentIndexes>();
  indexes_->offset = build_.take_offset_index();
  indexes_->time = build_.take_time_index();
  indexes_->txn = std::move(txns_);
  return true;
}

void report_damage(const ScrubbedLog& log, const Status& read, const SegmentScrub& scrub) {
  if (!read.ok()) log.on_damage(read.error(), kNoOffset);
  for (const ScrubFinding& finding : scrub.findings()) {
    log.on_damage(make_error(ErrorCode::kDamaged, finding.what)
                      .at(log.directory + '/' + finding.file, finding.position)
                      .with_offset(finding.offset),
                  scrub.unconfirmed_end());
  }
}

}  // namespace

std::string to_string(const ScrubFinding& finding) {
  std::string out = finding.file;
  if (finding.position >= 0) out += " at byte " + std::to_string(finding.position);
  if (finding.offset >= 0) out += ", offset " + std::to_string(finding.offset);
  return out + ": " + finding.what;
}

Result<bool> scrub_segments(const ScrubbedLog& log, const std::vector<ScrubbedSegment>& segments,
                            const ScrubOptions& options, ScrubReport& report) {
  const std::uint64_t generation = log.generation();
  for (const ScrubbedSegment& scrubbed : segments) {
    const Offset end = end_offset_of(scrubbed.summary);
    if (end <= report.next_offset) continue;
    const ScrubReport before = report;
    const bool was_settled = log.is_settled(scrubbed);
    SegmentScrub scrub(log, scrubbed, options, report);
    Result<bool> wants_more = scrub.run();
    const bool suspicious = !wants_more.ok() || !scrub.findings().empty();
    if (scrub.is_cancelled() || (suspicious && log.generation() != generation)) {
      report = before;
      return false;
    }
    if (suspicious && !(was_settled && log.is_settled(scrubbed))) {
      return make_error(ErrorCode::kBusy, "the segment was being changed during the scrub; retry")
          .at(log.directory + '/' + file_name(FileKind::kLog, scrubbed.summary.base_offset));
    }
    const std::shared_ptr<SegmentIndexes> indexes = scrub.take_indexes();
    if (suspicious && indexes == nullptr) report_damage(log, wants_more.status(), scrub);
    if (!wants_more.ok()) return wants_more;
    const bool is_repaired = indexes != nullptr && log.save_indexes(scrubbed, indexes).ok();
    for (ScrubFinding finding : scrub.findings()) {
      finding.repaired = is_repaired;
      if (report.findings.size() < kFindingsMax) report.findings.push_back(std::move(finding));
    }
    if (!*wants_more) {
      if (scrubbed.is_sealed)
        report.next_offset = std::max(report.next_offset, scrubbed.summary.base_offset);
      report.finished = false;
      return true;
    }
    if (scrubbed.is_sealed) report.next_offset = end;
  }
  return true;
}

}  // namespace oncelog
