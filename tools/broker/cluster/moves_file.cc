// One partition name per line.
#include "tools/broker/cluster/moves_file.h"

#include <sstream>
#include <vector>

#include "oncelog/partition_directory.h"
#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"
#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

constexpr StateFile kMovesFile{.name = kMovesFileName,
                               .remedy = "delete it, and request the unfinished moves again",
                               .reads_unchecked = true};

Status read_moves(FileSystem& files, const std::string& data_dir, std::set<TopicPartition>& names) {
  const Result<StateText> contents = kMovesFile.load(files, data_dir);
  if (!contents.ok())
    return contents.error().code == ErrorCode::kNotFound ? Status() : contents.status();
  std::istringstream lines(contents->lines);
  Status outcome;
  int number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    if (const std::optional<TopicPartition> name = parse_partition_name(line)) {
      names.insert(*name);
    } else if (outcome.ok()) {
      outcome = kMovesFile.invalid(text("line {} is not a partition", number))
                    .at(kMovesFile.path_in(data_dir));
    }
  }
  return outcome;
}

/// A Java broker would later try to rename such a copy over the moved log.
Status take_over_future_copies(FileSystem& files, const std::string& data_dir,
                               std::set<TopicPartition>& names) {
  constexpr std::string_view kSuffix = "-future";
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir));
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kDirectory || !entry.name.ends_with(kSuffix)) continue;
    const std::optional<TopicPartition> name =
        parse_partition_name(entry.name.substr(0, entry.name.rfind('.')));
    if (!name) continue;
    names.insert(*name);
    static_cast<void>(
        save_moves(files, data_dir, names));  // a full disk must not prevent the rename
    const std::string path = text("{}/{}", data_dir, entry.name);
    const std::string stray = path.substr(0, path.size() - kSuffix.size()) + "-stray";
    ONCELOG_TRY(files.rename(path, stray));
    ONCELOG_TRY(files.sync_directory(data_dir));
    log_event(Level::kWarn, "partition_stray", to_string(*name),
              text("restarting a move that a Java broker began; its partial copy is kept as {} "
                   "until you remove it",
                   stray));
  }
  return {};
}

}  // namespace

std::set<TopicPartition> load_moves(FileSystem& files, const std::string& data_dir) {
  std::set<TopicPartition> names;
  for (const auto step : {read_moves, take_over_future_copies}) {
    if (const Status done = step(files, data_dir, names); !done.ok())
      log_event(Level::kWarn, "move_failed", "broker", to_string(done.error()));
  }
  return names;
}

Status save_moves(FileSystem& files, const std::string& data_dir,
                  const std::set<TopicPartition>& names) {
  std::string lines;
  for (const TopicPartition& name : names)
    lines += to_string(name) + '\n';
  if (!lines.empty()) return kMovesFile.save(files, data_dir, lines);
  Status removed = files.unlink(kMovesFile.path_in(data_dir));
  if (!removed.ok() && removed.error().code != ErrorCode::kNotFound) return removed;
  return files.sync_directory(data_dir);
}

}  // namespace oncelog::tools::broker
