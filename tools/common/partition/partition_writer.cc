// Opening stores for commands that write.
#include "tools/common/partition/partition_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <thread>
#include <utility>

#include "oncelog/recorded_loss.h"

#include "tools/common/cli.h"
#include "tools/common/partition/partition.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "txn/internal/many_logs.h"

namespace oncelog::tools {
namespace {

std::string directory_of_place(const PartitionPlace& place) {
  return text("{}/{}", place.root, to_string(place.name));
}

LogOptions stored_or_default_options(Store& store, const TopicPartition& name,
                                     std::vector<std::string>& warnings) {
  const Result<LogOptions> stored = store.stored_options(name);
  if (stored.ok()) return *stored;
  if (stored.error().code == ErrorCode::kDamaged)
    warnings.push_back(text("{}; using the default settings", to_string(stored.error())));
  return {};  // after another error, opening the log fails too
}

LogOptions maintenance_options(const Store& store, const TopicPartition& name, LogOptions options) {
  if (has_checkpointed_high_watermark(store, name)) options.visibility = Visibility::kEmbedder;
  options.retention_ms = -1;
  options.retention_bytes = -1;
  options.local_retention_ms = -1;
  options.local_retention_bytes = -1;
  options.producer_expiration_ms = kUnlimited;
  options.file_delete_delay_ms = 0;
  return options;
}

Result<std::shared_ptr<Log>> with_repair_hint(FileSystem& files, const PartitionPlace& place,
                                              Result<std::shared_ptr<Log>> log) {
  if (log.ok() || log.error().code != ErrorCode::kDamaged ||
      !files.stat(directory_of_place(place)).ok())
    return log;
  Error error = std::move(log).error();
  error.message += "; `oncelog repair --dry-run` shows the next step";
  return error;
}

}  // namespace

Result<PartitionPlace> partition_place(const std::string& directory) {
  const std::string path = absolute_path(directory);
  const std::size_t slash = path.rfind('/');
  auto name = parse_partition_name(path.substr(slash + 1));
  if (!name)
    return make_error(ErrorCode::kInvalidArgument,
                      "a partition directory must be named <topic>-<partition>")
        .at(path);
  if (*name == TopicPartition{"__cluster_metadata", 0}) {
    return make_error(ErrorCode::kInvalidArgument,
                      "this is Kafka's metadata log; only `repair` modifies it")
        .at(path);
  }
  return PartitionPlace{slash == 0 ? "/" : path.substr(0, slash), *std::move(name)};
}

Result<PartitionPlace> existing_place(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY_ASSIGN(const PartitionDirectory found, find_partition(io->files(), directory));
  ONCELOG_TRY(check_may_modify(found.path));
  return partition_place(found.path);
}

Status check_may_modify(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const char* const path = entry->path().c_str();
    struct stat file {};
    if (entry->path().extension() != ".log" || ::stat(path, &file) != 0) continue;
    if (file.st_uid == ::geteuid() || ::faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) == 0 ||
        errno != EACCES)
      continue;
    return make_error(ErrorCode::kIo,
                      text("the file belongs to user {}; run this command as that user or as root",
                           file.st_uid))
        .at(path);
  }
  return {};
}

Codec codec_of(std::string_view name) {
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    if (to_string(codec) == name) return codec;
  }
  return Codec::kNone;
}

Result<std::shared_ptr<PreviewIo>> preview_io() {
  ONCELOG_TRY_ASSIGN(auto io, system_io());
  return std::make_shared<PreviewIo>(std::move(io),
                                     OverlayFileSystem::Options{.checks_permissions = true});
}

Result<std::shared_ptr<Io>> writer_io(bool dry_run) {
  if (!dry_run) return system_io();
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Io> io, preview_io());
  return io;
}

Result<std::shared_ptr<Store>> open_store(const std::string& root) {
  ONCELOG_TRY_ASSIGN(auto io, system_io());
  return open_store({root}, std::move(io));
}

Result<std::shared_ptr<Store>> open_store(const std::vector<std::string>& data_dirs,
                                          std::shared_ptr<Io> io, bool prints_notes) {
  StoreOptions options;
  options.data_dirs = data_dirs;
  options.io = std::move(io);
  options.driver = Driver::kCaller;
  options.background = false;
  options.maintenance = true;
  options.recovery_threads = std::clamp(std::thread::hardware_concurrency(), 1U, 64U);
  options.listener = [](const StoreEvent&) {};  // each command reports its problems itself
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Store> store, Store::open(options));
  // Only the first process after a crash sees the journal or an invalid checkpoint file.
  for (const std::string& note : store->notes()) {
    if (prints_notes) print_error(note);
  }
  return store;
}

LogOptions settings_of(Store& store, const TopicPartition& name) {
  std::vector<std::string> warnings;
  LogOptions options = stored_or_default_options(store, name, warnings);
  for (const std::string& warning : warnings)
    print_error(warning);
  return options;
}

Result<std::shared_ptr<Log>> open_for_maintenance(Store& store, FileSystem& files,
                                                  const PartitionPlace& place, LogOptions options) {
  const Progress progress(text("loading {}", directory_of_place(place)));
  return with_repair_hint(
      files, place,
      store.open_log(place.name, maintenance_options(store, place.name, std::move(options))));
}

std::size_t group_size_max(FileSystem& files) {
  // An open log holds one. The others are for the threads that recover logs, and for the store.
  constexpr std::size_t kDescriptorsPerLog = 8;
  constexpr std::size_t kLogsMax = 1024;  // a larger group would not close in one batch
  return std::clamp<std::size_t>(files.descriptor_limit() / kDescriptorsPerLog, 1, kLogsMax);
}

std::vector<MaintainedLog> open_group_for_maintenance(
    Store& store, FileSystem& files, const std::vector<PartitionPlace>& places,
    const std::function<LogOptions(LogOptions)>& adjusted) {
  std::vector<MaintainedLog> logs;
  if (places.empty()) return logs;
  const Progress progress(text("loading {}{}", directory_of_place(places.front()),
                               places.size() == 1 ? "" : text(" and {} more", places.size() - 1)));
  std::vector<TopicPartition> names;
  std::map<TopicPartition, LogOptions> options;
  for (const PartitionPlace& place : places) {
    MaintainedLog& log = logs.emplace_back(MaintainedLog{std::shared_ptr<Log>()});
    names.push_back(place.name);
    options[place.name] = maintenance_options(
        store, place.name, adjusted(stored_or_default_options(store, place.name, log.warnings)));
  }
  const std::vector<OpenOutcome> outcomes = open_logs_together(
      store, names, [&options](const TopicPartition& name) { return options.at(name); });
  for (std::size_t i = 0; i < places.size(); ++i) {
    const auto& [name, first] = outcomes[i];
    // Another log can fail a shared flush, or use up the descriptors while it is recovered.
    const bool is_repeated =
        places.size() > 1 && !first.ok() && first.error().code == ErrorCode::kIo;
    logs[i].log = with_repair_hint(files, places[i],
                                   is_repeated ? store.open_log(name, options.at(name)) : first);
    if (!is_repeated || !logs[i].log.ok()) continue;
    logs[i].warnings.push_back(
        text("{}: opened at the second attempt, so its report may omit a truncation; the first "
             "failed with: {}",
             directory_of_place(places[i]), to_string(first.error())));
  }
  return logs;
}

void warn_of_losses(FileSystem& files, const Log& log) {
  const Result<std::vector<RecordedLoss>> losses = list_recorded_losses(files, log.directory());
  if (!losses.ok()) return print_error(to_string(losses.error()));
  for (const RecordedLoss& loss : *losses)
    print_error(text("{}: {}", log.directory(), to_string(loss)));
}

void warn_of_truncation(const Log& log) {
  const RecoveryReport& report = log.recovery_report();
  if (report.verdict == Verdict::kNone) return;
  print_error(text("{}: recovery truncated an incomplete write of {} at offset {}", log.directory(),
                   count_text(report.truncated_bytes, "byte"), log.offsets().log_end));
}

}  // namespace oncelog::tools
