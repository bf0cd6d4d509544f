// Reads them from the simulated disk, without any code of the engine.
#include "tools/torture/producers/kept_files.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <memory>

namespace oncelog::torture {

std::optional<TimestampMs> KeptFiles::time_of(Offset offset,
                                              std::span<const std::byte> batch) const {
  constexpr int kAssignedBytes = 16;  // the log sets the base offset and the leader epoch
  const auto later = segments.upper_bound(offset);
  if (later == segments.begin()) return std::nullopt;
  const Segment& segment = std::prev(later)->second;
  const std::vector<std::byte>& bytes = segment.bytes;
  const bool has_batch = std::search(bytes.begin(), bytes.end(), batch.begin() + kAssignedBytes,
                                     batch.end()) != bytes.end();
  return has_batch ? segment.modified_ms : journal_ms;
}

KeptFiles read_kept_files(const Machine& machine, const std::string& data_dir,
                          const std::string& partition) {
  const std::shared_ptr<SimIo> reader = machine.operator_process();
  const std::string directory = data_dir + '/' + partition + '/';
  KeptFiles kept;
  for (const std::string& relative : machine.disk().paths()) {
    const std::string path = '/' + relative;
    const bool is_segment = path.starts_with(directory) && path.ends_with(".log");
    if (!is_segment && !path.starts_with(data_dir + "/oncelog.journal")) continue;
    const TimestampMs modified_ms = reader->files().stat(path).value().modified_ms;
    if (is_segment) {
      Offset base = 0;
      std::from_chars(path.data() + directory.size(), path.data() + path.size(), base);
      kept.segments[base] = {modified_ms, machine.disk().read_file(path).value()};
    } else {
      kept.journal_ms = std::max(kept.journal_ms, modified_ms);
    }
  }
  return kept;
}

}  // namespace oncelog::torture
