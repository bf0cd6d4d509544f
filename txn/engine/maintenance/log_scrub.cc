// Rereads sealed segments, checks their CRCs, and compares them with their summaries.
//
// The summary covers the 17 bytes of each batch header that the CRC does not. Indexes are compared
// with the batches. Wrong ones are rewritten by the shard, which knows whether the segment still
// exists.
#include "txn/engine/maintenance/log_scrub.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "index/derived_file.h"
#include "index/producer_snapshot.h"
#include "recovery/analysis/replay.h"
#include "recovery/analysis/segment_build.h"
#include "recovery/plan/index_check.h"
#include "storage/base/assert.h"
#include "storage/io/shortage.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

constexpr std::size_t kFindingsMax = 1000;
constexpr std::int64_t kProgressBytes = 1 << 20;
/// Small, because each segment gets a new buffer, and its page faults cost more than the read.
constexpr std::size_t kScrubChunkBytes = 128 << 10;

class SegmentScrub {
 public:
  SegmentScrub(const ScrubbedLog& log, const SealedSegment& sealed, const ScrubOptions& options,
               ScrubReport& report)
      : files_(log.files),
        directory_(log.directory),
        sealed_(sealed),
        base_(sealed.summary.base_offset),
        options_(options),
        report_(report),
        build_(base_, log.build) {}

  /// Returns false if `on_read` stopped the scrub.
  Result<bool> run();
  /// Returns a correct set of indexes if one was wrong and could be rebuilt; otherwise null.
  std::shared_ptr<SegmentIndexes> take_indexes() { return std::move(indexes_); }

 private:
  template <class Check>
  Status load(FileKind kind, std::optional<Check>& check) const;
  Result<bool> read_batches(File& log);
  bool report_progress(std::int64_t position);
  bool check_summary(std::int64_t position);
  template <class Check>
  bool is_wrong(const std::optional<Check>& check, FileKind kind);
  Result<bool> is_txn_index_wrong();
  Result<bool> has_wrong_txn_entry(File& log);
  Result<std::unique_ptr<TxnIndex>> derive_txn_index(File& log) const;
  void add(FileKind kind, std::int64_t position, Offset offset, std::string what);

  FileSystem& files_;
  const std::string& directory_;
  const SealedSegment& sealed_;
  const Offset base_;
  const ScrubOptions& options_;
  ScrubReport& report_;
  SegmentBuild build_;
  std::optional<OffsetIndexCheck> offsets_;
  std::optional<TimeIndexCheck> times_;
  std::unique_ptr<TxnIndex> txns_;  // from the file, or rebuilt if that is wrong
  std::shared_ptr<SegmentIndexes> indexes_;
  std::int64_t reported_bytes_ = 0;  // bytes reported to `on_read`
};

void SegmentScrub::add(FileKind kind, std::int64_t position, Offset offset, std::string what) {
  if (report_.findings.size() >= kFindingsMax) return;
  report_.findings.push_back({file_name(kind, base_), position, offset, std::move(what), false});
}

/// A missing file fails its check.
template <class Check>
Status SegmentScrub::load(FileKind kind, std::optional<Check>& check) const {
  const auto bytes =
      read_whole_file(files_, directory_ + '/' + file_name(kind, base_), kSegmentBytesMax);
  if (bytes.ok()) {
    check.emplace(*bytes, base_);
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
  return !options_.on_read || options_.on_read(more);
}

Result<bool> SegmentScrub::read_batches(File& log) {
  ScanOptions scan;
  scan.segment_base = base_;
  scan.chunk_bytes = kScrubChunkBytes;
  SegmentScanner scanner(log, scan);
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
    if (!batch) break;
    build_.add(*batch);
    if (offsets_) offsets_->add(*batch);
    if (times_) times_->add(*batch);
    ++report_.batches;
    if (scanner.position() - reported_bytes_ >= kProgressBytes &&
        !report_progress(scanner.position()))
      return false;
  }
  if (const std::optional<InvalidBatch>& invalid = scanner.invalid_batch())
    add(FileKind::kLog, invalid->position, invalid->expected_offset, invalid->what);
  return report_progress(scanner.position());
}

/// Compares the batches with the summary. Its hash of all headers detects changes outside the CRCs.
bool SegmentScrub::check_summary(std::int64_t position) {
  const SidecarSegment& now = build_.summary();
  const SidecarSegment& known = sealed_.summary;
  const bool same = now.size == known.size && now.last_offset == known.last_offset &&
                    now.headers_hash == known.headers_hash;
  if (!same) {
    add(FileKind::kLog, position, build_.next_offset(),
        now.size == known.size
            ? "a batch's offset, length or leader epoch changed after it was written"
            : "holds " + std::to_string(now.size) + " bytes of batches, not " +
                  std::to_string(known.size));
  }
  return same;
}

template <class Check>
bool SegmentScrub::is_wrong(const std::optional<Check>& check, FileKind kind) {
  if (!check || !check->fault()) return false;
  add(kind, check->fault()->position, kNoOffset, check->fault()->what);
  return true;
}

/// Compares the file with the summary. If that has no hash, `has_wrong_txn_entry` finds more.
Result<bool> SegmentScrub::is_txn_index_wrong() {
  const auto bytes = read_whole_file(
      files_, directory_ + '/' + file_name(FileKind::kTxnIndex, base_), kSegmentBytesMax);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound) {
    txns_ = std::make_unique<TxnIndex>(base_);
    if (sealed_.summary.aborted_count == 0) return false;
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
  const bool same = matches_aborted(sealed_.summary, **index);
  txns_ = std::move(index).value();
  if (!same) add(FileKind::kTxnIndex, -1, kNoOffset, "entries changed after they were written");
  return !same;
}

/// Rebuilds the transaction index from the producer snapshot at the segment's base offset. Returns
/// null if there is no usable snapshot, or if the result does not match the summary.
Result<std::unique_ptr<TxnIndex>> SegmentScrub::derive_txn_index(File& log) const {
  Replay replay(ReplayOptions{});
  if (base_ > 0) {
    const auto snapshot = load_producer_snapshot(
        files_, directory_ + '/' + file_name(FileKind::kSnapshot, base_), base_);
    if (!snapshot.ok() && is_shortage(snapshot.error())) return snapshot.error();
    if (!snapshot.ok()) return std::unique_ptr<TxnIndex>();
    replay.adopt(*snapshot, base_, false);
  }
  std::vector<AbortedTxn> aborted;
  ScanOptions scan;
  scan.segment_base = base_;
  SegmentScanner scanner(log, scan);
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
    if (!batch) break;
    replay.add(*batch, aborted);
  }
  auto index = std::make_unique<TxnIndex>(base_);
  for (const AbortedTxn& txn : aborted)
    index->append(txn);
  const bool same = matches_aborted(sealed_.summary, *index);
  return same ? std::move(index) : nullptr;
}

/// Whether an entry of the file differs from the rebuilt index. False if that cannot be rebuilt.
Result<bool> SegmentScrub::has_wrong_txn_entry(File& log) {
  ONCELOG_ASSERT(txns_ != nullptr);
  if (sealed_.summary.aborted_count == 0 || sealed_.summary.aborted_hash != 0) return false;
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
  const std::string path = directory_ + '/' + file_name(FileKind::kLog, base_);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> log, files_.open(path, OpenMode::kRead));
  if (sealed_.is_saved) {
    ONCELOG_TRY(load(FileKind::kOffsetIndex, offsets_));
    ONCELOG_TRY(load(FileKind::kTimeIndex, times_));
  }
  const std::size_t findings = report_.findings.size();
  ONCELOG_TRY_ASSIGN(const bool wants_more, read_batches(*log));
  if (!wants_more) return false;
  ++report_.segments;
  const bool is_intact = report_.findings.size() == findings && check_summary(reported_bytes_);
  if (!is_intact || !sealed_.is_saved) return true;
  offsets_->finish();
  times_->finish(true);
  const bool offsets_wrong = is_wrong(offsets_, FileKind::kOffsetIndex);
  const bool times_wrong = is_wrong(times_, FileKind::kTimeIndex);
  ONCELOG_TRY_ASSIGN(bool txns_wrong, is_txn_index_wrong());
  if (!txns_wrong) {
    ONCELOG_TRY_ASSIGN(txns_wrong, has_wrong_txn_entry(*log));
  }
  if (!offsets_wrong && !times_wrong && !txns_wrong) return true;
  if (txns_wrong) {
    ONCELOG_TRY_ASSIGN(txns_, derive_txn_index(*log));
  }
  if (txns_ == nullptr) return true;
  build_.close_time_index();
  indexes_ = std::make_shared<SegmentIndexes>();
  indexes_->offset = build_.take_offset_index();
  indexes_->time = build_.take_time_index();
  indexes_->txn = std::move(txns_);
  return true;
}

void report_damage(const ScrubbedLog& log, const Status& read,
                   std::span<const ScrubFinding> findings) {
  if (!read.ok()) log.on_damage(read.error());
  for (const ScrubFinding& finding : findings) {
    log.on_damage(make_error(ErrorCode::kDamaged, finding.what)
                      .at(log.directory + '/' + finding.file, finding.position)
                      .with_offset(finding.offset));
  }
}

}  // namespace

std::string to_string(const ScrubFinding& finding) {
  std::string out = finding.file;
  if (finding.position >= 0) out += " at byte " + std::to_string(finding.position);
  if (finding.offset >= 0) out += ", offset " + std::to_string(finding.offset);
  return out + ": " + finding.what;
}

Result<bool> scrub_segments(const ScrubbedLog& log, const std::vector<SealedSegment>& segments,
                            const ScrubOptions& options, ScrubReport& report) {
  const std::uint64_t generation = log.generation();
  for (const SealedSegment& sealed : segments) {
    const Offset end = std::max(sealed.summary.last_offset + 1, sealed.summary.base_offset);
    if (end <= report.next_offset) continue;
    const ScrubReport before = report;
    const bool was_settled = log.is_settled(sealed);
    SegmentScrub scrub(log, sealed, options, report);
    Result<bool> wants_more = scrub.run();
    const bool suspicious = !wants_more.ok() || report.findings.size() > before.findings.size();
    if (suspicious && log.generation() != generation) {
      report = before;
      return false;
    }
    const std::shared_ptr<SegmentIndexes> indexes = scrub.take_indexes();
    if (suspicious && indexes == nullptr && was_settled && log.is_settled(sealed))
      report_damage(log, wants_more.status(),
                    std::span(report.findings).subspan(before.findings.size()));
    if (!wants_more.ok()) return wants_more;
    if (!*wants_more) {
      report.next_offset = std::max(report.next_offset, sealed.summary.base_offset);
      report.finished = false;
      return true;
    }
    if (indexes != nullptr) {
      const Status saved = log.save_indexes(sealed, indexes);
      for (std::size_t i = before.findings.size(); i < report.findings.size(); ++i)
        report.findings[i].repaired = saved.ok();
    }
    report.next_offset = end;
  }
  return true;
}

}  // namespace oncelog
