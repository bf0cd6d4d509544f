// Streams the mapping, which has a row per record in a heavily compacted log.
#include "tools/cli/migrate/offset_map.h"

#include <algorithm>
#include <utility>

#include "tools/common/text.h"

namespace oncelog::tools::migrate {

Result<OffsetMap> OffsetMap::create(FileSystem& files, const std::string& path,
                                    std::vector<Offset*> positions) {
  OffsetMap out;
  ONCELOG_TRY_ASSIGN(out.file_, OutputFile::create(files, path));
  ONCELOG_TRY(out.file_.append("source_offset,target_offset,records\n"));
  std::ranges::sort(positions, [](const Offset* a, const Offset* b) { return *a > *b; });
  out.positions_ = std::move(positions);
  return out;
}

void OffsetMap::translate_through(Offset source, Offset target) {
  for (; !positions_.empty() && *positions_.back() <= source; positions_.pop_back())
    *positions_.back() = target;
}

Status OffsetMap::add(Offset source, Offset target) {
  translate_through(source, target);
  if (source != run_source_ + run_records_ || target != run_target_ + run_records_) {
    ONCELOG_TRY(write_run());
    run_source_ = source;
    run_target_ = target;
    run_records_ = 0;
  }
  ++run_records_;
  return {};
}

Status OffsetMap::write_run() {
  if (run_records_ == 0) return {};
  return file_.append(text("{},{},{}\n", run_source_, run_target_, run_records_));
}

Status OffsetMap::finish(Offset source_end, Offset target_end) {
  translate_through(INT64_MAX, target_end);
  ONCELOG_TRY(write_run());
  ONCELOG_TRY(file_.append(text("{},{},0\n", source_end, target_end)));
  return file_.finish();
}

}  // namespace oncelog::tools::migrate
