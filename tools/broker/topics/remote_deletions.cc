// The notes are the only state: a pass reads them, and deletes one log at a time.
#include "tools/broker/topics/remote_deletions.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "oncelog/bucket_ownership.h"
#include "oncelog/inspect.h"
#include "oncelog/partition_directory.h"
#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kRemoteDeletionPool = "<remote deletion>";

using LogDirectories = std::map<TopicPartition, std::string>;

StateFile deletion_note(std::string_view name) {
  return {.name = name, .reads_leading_checksum = true};
}

LogDirectories list_log_directories(const Store& store) {
  LogDirectories directories;
  for (const LogSummary& log : store.logs())
    directories.emplace(log.name, log.directory);
  return directories;
}

/// Empty if it cannot be read.
std::string topic_id_in(FileSystem& files, const std::string& directory) {
  const Result<TopicId> id = read_partition_topic_id(files, directory);
  return id.ok() && *id != kNoTopicId ? format_topic_id(*id) : "";
}

/// Either file is enough, because a log that is not open may be corrupt.
std::optional<DeletedRemoteLog> read_remote_id(FileSystem& files, const TopicPartition& name,
                                               const std::string& directory) {
  const Result<std::optional<RemoteManifest>> copy = read_manifest_copy(files, directory);
  const Result<std::optional<LogOptions>> options = read_stored_options(files, directory);
  if (!(copy.ok() && copy->has_value()) &&
      !(options.ok() && options->value_or(LogOptions()).remote_storage_enable))
    return std::nullopt;
  std::string id = topic_id_in(files, directory);
  if (id.empty()) return std::nullopt;
  const RemoteManifest known = copy.ok() ? copy->value_or(RemoteManifest()) : RemoteManifest();
  return DeletedRemoteLog{name, std::move(id), {std::max(known.writer_epoch, 0), known.serial > 0}};
}

/// Succeeds if one directory has the note. The result is kDiskFull if any of the others is full.
Status save_deletion_note(const Store& store, FileSystem& files,
                          const std::vector<DeletedRemoteLog>& logs) {
  if (logs.empty()) return {};
  std::string lines;
  for (const DeletedRemoteLog& log : logs)
    lines += text("{} {} {} {}\n", to_string(log.name), log.topic_id, log.owner.epoch,
                  log.owner.has_manifest ? 1 : 0);
  const std::string name = text("{}{:016x}", kDeletionNotePrefix, std::hash<std::string>()(lines));
  const SavedCopies saved =
      deletion_note(name).save_copies(files, data_directories_of(store).online, lines);
  for (const auto& [data_dir, error] : saved.failures) {
    if (!saved.status.ok() && error.code == ErrorCode::kDiskFull) return error;
  }
  return saved.status;
}

/// The paths of the copies of each note, by its file name.
std::map<std::string, std::vector<std::string>> list_deletion_notes(const Store& store,
                                                                    FileSystem& files) {
  std::map<std::string, std::vector<std::string>> notes;
  for (const std::string& data_dir : data_directories_of(store).online) {
    const Result<std::vector<DirEntry>> entries = files.list(data_dir);
    if (!entries.ok()) continue;
    for (const DirEntry& entry : *entries) {
      if (entry.type == FileType::kRegular && entry.name.starts_with(kDeletionNotePrefix))
        notes[entry.name].push_back(text("{}/{}", data_dir, entry.name));
    }
  }
  return notes;
}

void report_unfinished_deletion(const std::string& about, const Error& error,
                                std::string_view advice) {
  log_event(Level::kWarn, "remote_deletion_failed", about,
            text("{}; {}", to_string(error), advice));
}

}  // namespace

Result<std::vector<DeletedRemoteLog>> load_deletion_note(FileSystem& files,
                                                         const std::string& path) {
  const std::string file = path.substr(path.rfind('/') + 1);
  ONCELOG_TRY_ASSIGN(const StateText note, deletion_note(file).load(files, data_dir_of(path)));
  std::vector<DeletedRemoteLog> logs;
  std::istringstream lines(note.lines);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string partition;
    std::string id;
    RemoteOwner owner{.epoch = INT32_MAX, .has_manifest = true};
    words >> partition >> id >> owner.epoch >> owner.has_manifest;
    const std::optional<TopicPartition> name = parse_partition_name(partition);
    if (!name)
      return make_error(ErrorCode::kDamaged, text("{} is not a partition", partition)).at(path);
    logs.push_back({*name, id, owner});
  }
  return logs;
}

std::vector<DeletedRemoteLog> find_tiered_logs(Store& store, FileSystem& files,
                                               const std::vector<TopicPartition>& names) {
  std::vector<DeletedRemoteLog> found;
  LogDirectories directories;
  for (const TopicPartition& name : names) {
    const Result<std::shared_ptr<Log>> log = store.find_log(name);
    if (log.ok()) {
      // After tiering has ended, a log keeps its copy of the manifest until the objects are gone.
      const RemoteOwner owner = (*log)->remote_owner();
      if ((*log)->remote_state().manifest || owner.has_manifest ||
          ((*log)->options().remote_delete_on_disable &&
           read_remote_id(files, name, (*log)->directory())))
        found.push_back({name, (*log)->topic_id(), owner});
      continue;
    }
    if (log.error().code == ErrorCode::kNotFound) continue;
    if (directories.empty()) directories = list_log_directories(store);
    if (!directories.contains(name)) continue;
    if (std::optional<DeletedRemoteLog> id = read_remote_id(files, name, directories.at(name)))
      found.push_back(*std::move(id));
  }
  return found;
}

std::vector<Status> note_and_delete_logs(Store& store, FileSystem& files,
                                         const std::vector<DeletedRemoteLog>& remote,
                                         const std::vector<TopicPartition>& names) {
  const Status noted = save_deletion_note(store, files, remote);
  if (noted.ok()) return store.delete_logs(names);
  if (noted.error().code != ErrorCode::kDiskFull) return {names.size(), noted};
  // Deleting the logs may be the only way to get space.
  std::vector<Status> outcomes = store.delete_logs(names);
  const Status late = save_deletion_note(store, files, remote);
  if (late.ok()) return outcomes;
  report_unfinished_deletion(remote.front().name.topic, late.error(),
                             "if its objects remain, delete them with `oncelog remote delete`");
  return {names.size(), late};
}

RemoteDeletions::RemoteDeletions(Loop& loop, std::shared_ptr<Store> store, std::shared_ptr<Io> io,
                                 std::int64_t interval_ms)
    : loop_(loop),
      store_(std::move(store)),
      io_(std::move(io)),
      interval_ms_(interval_ms > 0 ? interval_ms : RemoteOptions().interval_ms),
      timer_(loop) {
  timer_.start(0, [this] { start_pass(); });
}

/// Skips a log that still has its directory, or has it again because a backup was restored.
std::vector<RemoteDeletions::Note> RemoteDeletions::load_notes(const Store& store,
                                                               FileSystem& files) {
  std::vector<Note> notes;
  LogDirectories directories;
  const auto exists = [&](const DeletedRemoteLog& log) {
    const auto found = directories.find(log.name);
    return found != directories.end() && topic_id_in(files, found->second) == log.topic_id;
  };
  for (const auto& [name, paths] : list_deletion_notes(store, files)) {
    Result<std::vector<DeletedRemoteLog>> logs = load_deletion_note(files, paths.front());
    for (std::size_t i = 1; i < paths.size() && !logs.ok(); ++i)
      logs = load_deletion_note(files, paths[i]);
    if (!logs.ok()) {
      report_unfinished_deletion("broker", logs.error(),
                                 "delete the objects with `oncelog remote delete`, then the file");
      continue;
    }
    if (directories.empty()) directories = list_log_directories(store);
    const bool is_complete = std::erase_if(*logs, exists) == 0;
    notes.push_back({paths, *std::move(logs), is_complete});
  }
  return notes;
}

void RemoteDeletions::start_pass() {
  constexpr std::int64_t kOwnershipPollMs = 100;
  const BucketOwnership ownership = bucket_ownership(*store_);
  if (ownership == BucketOwnership::kBarred) return;  // the notes are kept
  if (ownership == BucketOwnership::kStarting || ownership == BucketOwnership::kWatching)
    return timer_.start(kOwnershipPollMs, [this] { start_pass(); });
  has_reported_ = false;
  ask_on(
      loop_, kRemoteDeletionPool,
      [store = store_, io = io_] { return load_notes(*store, io->files()); },
      guard(lifetime_, [this](std::vector<Note> notes) {
        notes_ = std::move(notes);
        delete_next();
      }));
}

void RemoteDeletions::delete_next() {
  while (!notes_.empty() && notes_.back().logs.empty() && !notes_.back().is_complete)
    notes_.pop_back();
  if (notes_.empty()) return timer_.start(interval_ms_, [this] { start_pass(); });
  if (notes_.back().logs.empty()) return remove_note();
  const DeletedRemoteLog& log = notes_.back().logs.back();
  store_->delete_remote(
      {log.name, log.topic_id},
      on_loop<Status>(loop_,
                      guard(lifetime_, [this](const Status& deleted) { on_deleted(deleted); })),
      log.owner);
}

void RemoteDeletions::on_deleted(const Status& deleted) {
  Note& note = notes_.back();
  const DeletedRemoteLog& log = note.logs.back();
  if (deleted.ok()) {
    log_event(Level::kInfo, "remote_deleted", to_string(log.name),
              text("deleted the objects of the deleted topic with the id {}", log.topic_id));
  } else if (deleted.error().code == ErrorCode::kFencedLeaderEpoch) {
    log_event(Level::kInfo, "remote_kept", to_string(log.name),
              text("{}; if no broker has that log, delete them with `oncelog remote delete`",
                   to_string(deleted.error())));
  } else {
    note.is_complete = false;
    if (!std::exchange(has_reported_, true))
      report_unfinished_deletion(to_string(log.name), deleted.error(), "retrying");
  }
  note.logs.pop_back();
  delete_next();
}

/// A note that remains after a failure is only carried out again.
void RemoteDeletions::remove_note() {
  Loop::Task unlink = [io = io_, paths = std::move(notes_.back().paths)] {
    for (const std::string& path : paths) {
      if (io->files().unlink(path).ok())
        static_cast<void>(io->files().sync_directory(data_dir_of(path)));
    }
  };
  notes_.pop_back();
  loop_.block_on(kRemoteDeletionPool, std::move(unlink),
                 guard(lifetime_, [this] { delete_next(); }));
}

}  // namespace oncelog::tools::broker
