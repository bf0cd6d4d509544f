// Checks a segment or snapshot by itself, and an index against the segment next to it.
#include "recovery/inspect/verify_file.h"

#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <map>
#include <utility>

#include "index/producer_snapshot.h"
#include "recovery/analysis/index_recovery.h"
#include "recovery/analysis/replay.h"
#include "recovery/inspect/verify_batch.h"
#include "storage/format/legacy_batch.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

bool is_snapshot_footer(const ScannedBatch& batch) {
  if (!batch.header.is_control()) return false;
  const auto records = read_records_of(batch.bytes);
  if (!records.ok() || records->records.empty()) return false;
  const auto type = decode_control_type(records->records.back().key);
  return type.ok() && *type == ControlType::kSnapshotFooter;
}

class FileVerifier {
 public:
  FileVerifier(FileSystem& files, const FileToVerify& file, const VerifyOptions& options)
      : files_(files),
        file_(file),
        name_(file.path.substr(file.path.rfind('/') + 1)),
        recorder_(out_, options) {}

  Result<VerifyReport> run() {
    out_.log_start = out_.log_end = file_.base_offset;
    if (const Status checked = check(); !checked.ok()) {
      if (checked.error().code != ErrorCode::kDamaged) return checked.error();
      add_error(checked.error().position, checked.error().message);
    }
    return std::move(out_);
  }

 private:
  void add_error(std::int64_t position, std::string what) {
    recorder_.add({name_, position, kNoOffset, Severity::kError, std::move(what)});
  }

  Status check() {
    if (file_.kind == FileKind::kLog) return check_segment();
    if (file_.kind == FileKind::kSnapshot) {
      out_.snapshots = 1;
      const Offset end =
          parse_file_name(name_) ? file_.base_offset : std::numeric_limits<Offset>::max();
      return load_producer_snapshot(files_, file_.path, end).status();
    }
    ONCELOG_TRY_ASSIGN(const auto bytes, read_whole_file(files_, file_.path, kDerivedFileBytesMax));
    if (file_.kind == FileKind::kTxnIndex) return check_txn_index(bytes);
    if (file_.kind == FileKind::kOffsetIndex)
      return check_index(OffsetIndexCheck(bytes, file_.base_offset),
                         [](auto& index) { index.finish(); });
    return check_index(TimeIndexCheck(bytes, file_.base_offset),
                       [](auto& index) { index.finish(false); });
  }

  Status check_segment() {
    ONCELOG_TRY_ASSIGN(const auto log, files_.open(file_.path, OpenMode::kRead));
    ONCELOG_TRY_ASSIGN(const FileStat stat, log->stat());
    const std::array<OpenSegment, 1> segment{{{file_.base_offset, log, stat.size}}};
    out_.segments = 1;
    bool has_footer = false;
    for (std::int64_t begin = 0;;) {
      SegmentScanner scanner(*log, {begin, stat.size, file_.base_offset, out_.log_end});
      for (;;) {
        ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
        if (!batch) break;
        if (begin > 0 && batch->position == begin)
          out_.affected_records += batch->header.base_offset - out_.log_end;
        recorder_.check_batch(name_, *batch);
        has_footer = is_snapshot_footer(*batch);
      }
      out_.log_end = scanner.next_offset();
      const std::optional<InvalidBatch>& invalid = scanner.invalid_batch();
      if (!invalid) break;
      ONCELOG_TRY_ASSIGN(const TailProbe after, probe_tail(segment, {*invalid}));
      const bool unwritten =
          invalid->kind == InvalidReason::kZeros ||
          (file_.growing && invalid->kind == InvalidReason::kTruncated && !after.valid);
      recorder_.add({name_, invalid->position, invalid->expected_offset,
                     unwritten ? Severity::kNote : Severity::kError, invalid->what});
      if (after.resume_position <= invalid->position) break;
      begin = after.resume_position;
    }
    if (name_.ends_with(".checkpoint") && !has_footer)
      add_error(stat.size, "the metadata snapshot has no footer");
    return {};
  }

  /// Returns whether the index's segment exists and was read to its end.
  Result<bool> scan_segment(const std::function<void(const ScannedBatch&)>& visit) {
    const std::string_view suffix = suffix_of(file_.kind);
    const std::size_t at = file_.path.rfind(suffix);
    const std::string path =
        file_.path.substr(0, at).append(".log").append(file_.path, at + suffix.size());
    const auto log = files_.open(path, OpenMode::kRead);
    if (!log.ok()) {
      if (log.error().code != ErrorCode::kNotFound) return log.error();
      recorder_.add({name_, -1, kNoOffset, Severity::kNote,
                     "its segment is not next to it, so only the format and order were checked"});
      return false;
    }
    SegmentScanner scanner(**log, {.segment_base = file_.base_offset});
    for (;;) {
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
      visit(*batch);
    }
    const std::optional<InvalidBatch>& invalid = scanner.invalid_batch();
    if (!invalid || invalid->kind == InvalidReason::kZeros ||
        invalid->kind == InvalidReason::kTruncated)
      return true;
    recorder_.add({path.substr(path.rfind('/') + 1), invalid->position, invalid->expected_offset,
                   Severity::kError, invalid->what});
    return false;
  }

  template <class Check, class Finish>
  Status check_index(Check index, const Finish& finish) {
    index.accept_older_form();
    out_.index_entries = std::ssize(index.entries());
    ONCELOG_TRY_ASSIGN(const bool compared,
                       scan_segment([&](const ScannedBatch& batch) { index.add(batch); }));
    if (compared) finish(index);
    if (index.fault()) add_error(index.fault()->position, index.fault()->what);
    return {};
  }

  /// Transactions can start in earlier segments, so only this segment's records are compared.
  Status check_txn_index(std::span<const std::byte> bytes) {
    ONCELOG_TRY_ASSIGN(const auto index, TxnIndex::decode(bytes, file_.base_offset));
    out_.index_entries = static_cast<std::int64_t>(index->size());
    const RecoverOptions defaults;
    SegmentPass pass(SegmentBuild(file_.base_offset,
                                  {defaults.index_interval_bytes, defaults.segment_index_bytes}));
    ONCELOG_TRY_ASSIGN(const bool compared,
                       scan_segment([&](const ScannedBatch& batch) { pass.add(batch); }));
    for (std::size_t i = 0; compared && i < index->size(); ++i) {
      const AbortedTxn entry = index->entry(i);
      if (std::ranges::binary_search(pass.abort_markers,
                                     std::pair(entry.last_offset, entry.producer_id)))
        continue;
      add_error(static_cast<std::int64_t>(i * kTxnIndexEntryBytes),
                "producer " + std::to_string(entry.producer_id) +
                    " has no ABORT marker at offset " + std::to_string(entry.last_offset));
    }
    const std::map<Offset, Offset> by_marker(pass.aborted_records.begin(),
                                             pass.aborted_records.end());
    for (const auto& [marker, first] : by_marker) {
      const std::optional<AbortedTxn> entry = index->find(marker);
      if (entry ? entry->first_offset > first : !file_.growing)
        add_error(-1, "no entry covers the aborted record at offset " + std::to_string(first));
    }
    return {};
  }

  FileSystem& files_;
  const FileToVerify& file_;
  const std::string name_;
  VerifyReport out_;
  VerifyRecorder recorder_;
};

}  // namespace

Result<VerifyReport> verify_single_file(FileSystem& files, const FileToVerify& file,
                                        const VerifyOptions& options) {
  return FileVerifier(files, file, options).run();
}

}  // namespace oncelog
