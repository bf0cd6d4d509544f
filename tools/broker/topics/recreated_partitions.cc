// Supplies the topic id and the leader epoch. The library compares the log with the bucket.
#include "tools/broker/topics/recreated_partitions.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"
#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

Status identify_recreated_partition(Io& io, const LogSummary& log, const TopicId& id) {
  constexpr StateFile kMetadata{.name = "partition.metadata"};
  FileSystem& files = io.files();
  const auto path_of = [&log](std::string_view name) { return text("{}/{}", log.directory, name); };
  const Result<std::vector<DirEntry>> entries = files.list(log.directory);
  if (!entries.ok()) return {};  // opening the log reports it
  for (const DirEntry& entry : *entries) {
    const bool is_derived = entry.name == kSettingsFile || entry.name == kSidecarFile ||
                            entry.name == "leader-epoch-checkpoint";
    if (is_derived || path_of(entry.name) == kMetadata.temporary_path_in(log.directory)) continue;
    if (!entry.name.starts_with("00000000000000000000.")) return {};
    ONCELOG_TRY_ASSIGN(const FileStat stat, files.stat(path_of(entry.name)));
    if (stat.size > 0) return {};
  }
  // A command such as `recover` has stored its defaults, which say that the log was never tiered.
  if (std::ranges::count(*entries, kSettingsFile, &DirEntry::name) > 0) {
    ONCELOG_TRY(files.unlink(path_of(kSettingsFile)));
    ONCELOG_TRY(files.sync_directory(log.directory));
  }
  return kMetadata.save_encoded(files, log.directory,
                                text("version: 0\ntopic_id: {}", format_topic_id(id)));
}

void lead_recreated_partitions(const std::vector<OpenOutcome>& logs) {
  std::map<std::string, LeaderEpoch> epochs;
  std::vector<Log*> recreated;
  for (const auto& [name, log] : logs) {
    const RemoteState state = log.ok() ? (*log)->remote_state() : RemoteState();
    if (!state.manifest) continue;
    epochs[name.topic] = std::max(epochs[name.topic], state.manifest->writer_epoch);
    if (state.awaits_bucket && (*log)->leader_epoch() == kNoLeaderEpoch)
      recreated.push_back(log->get());
  }
  for (Log* const log : recreated) {
    const Status led = log->assign_leader_epoch(epochs.at(log->name().topic));
    if (!led.ok())
      log_event(Level::kWarn, "no_leader_epoch", to_string(log->name()), to_string(led.error()));
    log->sync_remote(nullptr);
  }
}

}  // namespace oncelog::tools::broker
