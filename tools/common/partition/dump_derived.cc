// Entries of index files and snapshots as JSON.
#include "tools/common/partition/dump_derived.h"

#include <algorithm>

#include "tools/common/partition/state_json.h"

namespace oncelog::tools {
namespace {

Json row_json(Offset base, const OffsetIndexRow& row) {
  return Json::object({{"segment", base}, {"offset", row.offset}, {"position", row.position}});
}

Json row_json(Offset base, const TimeIndexRow& row) {
  return Json::object({{"segment", base}, {"timestamp", row.timestamp}, {"offset", row.offset}});
}

Json row_json(Offset base, const TxnIndexRow& row) {
  return Json::object({{"segment", base},
                       {"producerId", row.txn.producer_id},
                       {"firstOffset", row.txn.first_offset},
                       {"lastOffset", row.txn.last_offset},
                       {"lastStableOffset", row.txn.last_stable_offset},
                       {"version", row.version}});
}

}  // namespace

void DerivedDump::add_failure(const Error& error) {
  const auto same = [&](const Error& other) { return other.path == error.path; };
  if (error.code != ErrorCode::kNotFound && std::none_of(failures_.begin(), failures_.end(), same))
    failures_.push_back(error);
}

template <class Read>
Status DerivedDump::index(PartitionFileKind kind, const Read& read, const Visit& visit) {
  ONCELOG_TRY_ASSIGN(const auto files, source_.list(files_, kind));
  for (const PartitionFile& file : files) {
    const auto contents = read(files_, file);
    if (!contents.ok()) {
      add_failure(contents.error());
      continue;
    }
    for (const auto& row : contents->entries)
      visit(row_json(file.base_offset, row));
    const bool first_read =
        counts_.try_emplace({kind, file.base_offset}, std::ssize(contents->entries)).second;
    if (first_read && contents->partial_entry_position) {
      unreadable_.push_back({file.name(), *contents->partial_entry_position,
                             "the last entry is truncated", file.base_offset});
    }
  }
  return {};
}

Status DerivedDump::offset_index(const Visit& visit) {
  return index(PartitionFileKind::kOffsetIndex, read_offset_index_file, visit);
}

Status DerivedDump::time_index(const Visit& visit) {
  return index(PartitionFileKind::kTimeIndex, read_time_index_file, visit);
}

Status DerivedDump::txn_index(const Visit& visit) {
  return index(PartitionFileKind::kTxnIndex, read_txn_index_file, visit);
}

Status DerivedDump::snapshots(Offset log_start, Offset log_end, DocumentWriter& writer) {
  ONCELOG_TRY_ASSIGN(const auto files, source_.list(files_, PartitionFileKind::kSnapshot));
  ONCELOG_TRY_ASSIGN(const auto logs, source_.list(files_, PartitionFileKind::kLog));
  const auto is_base = [&](Offset offset) {
    return std::ranges::binary_search(logs, offset, {}, &PartitionFile::base_offset);
  };
  const Offset last_base = logs.empty() ? 0 : logs.back().base_offset;
  Offset newest_stray = kNoOffset;
  for (const PartitionFile& file : files) {
    if (!is_base(file.base_offset) && file.base_offset <= log_end)
      newest_stray = std::max(newest_stray, file.base_offset);
  }
  for (const PartitionFile& file : files) {
    const Offset at = file.base_offset;
    const bool stray = !is_base(at) && !(at == newest_stray && at >= last_base);
    if (at > log_start && at <= log_end && !stray) snapshot(file, writer);
  }
  return {};
}

void DerivedDump::snapshot(const PartitionFile& file, DocumentWriter& writer) {
  const auto producers = read_snapshot_file(files_, file);
  if (!producers.ok()) {
    const Error& error = producers.error();
    if (error.code == ErrorCode::kDamaged) {
      unreadable_.push_back({file.name(), std::max<std::int64_t>(0, error.position), error.message,
                             file.base_offset});
    } else {
      add_failure(error);
    }
    return;
  }
  const Json head = Json::object({{"file", file.name()}, {"offset", file.base_offset}});
  writer.item_with_list(head, "entriesInFileOrder", producers->size(), [&](std::size_t i) {
    Json producer = producer_json((*producers)[i]);
    producer.erase("batches");
    return producer;
  });
}

std::int64_t DerivedDump::entry_count(PartitionFileKind kind, Offset base_offset) const {
  const auto count = counts_.find({kind, base_offset});
  return count == counts_.end() ? 0 : count->second;
}

}  // namespace oncelog::tools
