// FORMAT  docs/internals/file-formats.md#a-cluster-brokers-files. An outdated entry only repeats a
// survey or a repair.
#include "tools/broker/cluster/health_table.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "oncelog/partition_directory.h"
#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {
constexpr StateFile kRepairsFile{.name = kRepairsFileName,
                                 .remedy = "the broker rewrites it at startup",
                                 .reads_unchecked = true};
}  // namespace

ReplicaHealth HealthTable::of(const TopicPartition& name) const {
  const auto found = entries_.find(name);
  return found == entries_.end() ? ReplicaHealth() : found->second;
}

void HealthTable::set(const TopicPartition& name, ReplicaHealth health) {
  const ReplicaHealth before = of(name);
  if (before.is_damaged != health.is_damaged || before.is_incomplete() != health.is_incomplete())
    has_changed_ = true;
  entries_.erase(name);
  if (!health.is_sound()) entries_.emplace(name, health);
}

bool HealthTable::are_all_complete() const {
  return std::ranges::all_of(entries_, [](const auto& entry) {
    return entry.second.completeness == Completeness::kComplete;
  });
}

bool HealthTable::take_change() {
  return std::exchange(has_changed_, false);
}

bool HealthTable::is_stored_in(FileSystem& files, const std::string& data_dir) {
  const Result<FileStat> found = files.stat(kRepairsFile.path_in(data_dir));
  return found.ok() || found.error().code != ErrorCode::kNotFound;
}

Status HealthTable::load(FileSystem& files, const std::string& data_dir) {
  const Result<StateText> contents = kRepairsFile.load(files, data_dir);
  if (!contents.ok())
    return contents.error().code == ErrorCode::kNotFound ? Status() : contents.status();
  std::istringstream lines(contents->lines);
  int number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    const std::optional<TopicPartition> name =
        parse_partition_name(line.substr(line.find(' ') + 1));
    const bool is_damaged = line.starts_with("damaged ");
    if (!name || (!is_damaged && !line.starts_with("incomplete ")))
      return kRepairsFile.invalid(text("line {} is invalid", number))
          .at(kRepairsFile.path_in(data_dir));
    if (is_damaged) {
      entries_[*name].is_damaged = true;
    } else {
      entries_[*name].completeness = Completeness::kIncomplete;
    }
  }
  return {};
}

Status HealthTable::save(FileSystem& files, const std::vector<std::string>& data_dirs) const {
  std::string lines;
  for (const auto& [name, health] : entries_) {
    if (health.is_incomplete()) lines += text("incomplete {}\n", to_string(name));
    if (health.is_damaged) lines += text("damaged {}\n", to_string(name));
  }
  return kRepairsFile.save_copies(files, data_dirs, lines).status;
}

}  // namespace oncelog::tools::broker
