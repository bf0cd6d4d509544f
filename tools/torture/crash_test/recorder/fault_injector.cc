// Calls are counted by kind of fault, so an earlier recording can name one by its ordinal.
#include "tools/torture/crash_test/recorder/fault_injector.h"

#include <unistd.h>

#include <algorithm>

namespace oncelog::crash_test {
namespace {

std::size_t page_at(std::int64_t position) {
  return static_cast<std::size_t>(std::min(position, sim::kFileBytesMax) / sim::kPageBytes);
}

}  // namespace

bool FaultInjector::is_chosen(FaultKind kind, const std::string& path, const Origin& origin) {
  const std::size_t ordinal = calls_by_kind_.at(static_cast<std::size_t>(kind))++;
  Trace& trace = builder_.trace();
  trace.possible_faults.push_back(
      {kind, ordinal, builder_.site_of(origin), trace.operations.size(), path});
  if (!fault_ || fault_->kind != kind || fault_->ordinal != ordinal) return false;
  trace.fault = trace.operations.size();
  return true;
}

Result<bool> FaultInjector::fails_sync(const RecordedFile& file, std::uint64_t sequence,
                                       const Origin& origin) {
  if (!is_chosen(FaultKind::kSync, file.path, origin)) return false;
  ONCELOG_TRY(builder_.add({.kind = OperationKind::kFailedSync,
                            .file = file.id,
                            .path = file.path,
                            .sequence = sequence},
                           origin));
  return true;
}

Result<bool> FaultInjector::lacks_space(const std::string& path, const Origin& origin) {
  if (!is_disk_full_ && is_chosen(FaultKind::kSpace, path, origin)) {
    is_disk_full_ = true;
    ONCELOG_TRY(builder_.add({.kind = OperationKind::kNoSpace, .path = path}, origin));
  }
  return is_disk_full_;
}

bool FaultInjector::needs_space(const RecordedFile& file, std::int64_t begin, std::int64_t end) {
  const std::vector<bool>& reserved = reserved_pages_[file.id];
  const bool is_sparse = file.status.st_blocks * S_BLKSIZE < file.status.st_size;
  for (std::int64_t at = begin, next = 0; at < end; at = next) {
    next = at + std::min(end - at, sim::kPageBytes - at % sim::kPageBytes);
    if (page_at(at) < reserved.size() && reserved[page_at(at)]) continue;
    if (next > file.status.st_size ||
        (is_sparse && ::lseek(file.reader->get(), at, SEEK_DATA) != at))
      return true;
  }
  return false;
}

void FaultInjector::reserve(sim::InodeId file, std::int64_t begin, std::int64_t end) {
  std::vector<bool>& reserved = reserved_pages_[file];
  const std::size_t page_end = page_at(end - 1) + 1;
  reserved.resize(std::max(reserved.size(), page_end));
  for (std::size_t page = page_at(begin); page < page_end; ++page)
    reserved[page] = true;
}

void FaultInjector::release(sim::InodeId file, std::int64_t begin, std::int64_t end) {
  std::vector<bool>& reserved = reserved_pages_[file];
  const std::size_t page_end = std::min(reserved.size(), page_at(end));
  for (std::size_t page = begin == 0 ? 0 : page_at(begin - 1) + 1; page < page_end; ++page)
    reserved[page] = false;
}

}  // namespace oncelog::crash_test
