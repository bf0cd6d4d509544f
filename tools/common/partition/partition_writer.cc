// Opening stores for commands that write.
#include "tools/common/partition/partition_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "oncelog/recorded_loss.h"

#include "tools/common/cli.h"
#include "tools/common/partition/partition.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {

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
  options.listener = [](const StoreEvent&) {};  // each command reports its problems itself
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Store> store, Store::open(options));
  // Only the first process after a crash sees the journal or an invalid checkpoint file.
  for (const std::string& note : store->notes()) {
    if (prints_notes) print_error(note);
  }
  return store;
}

LogOptions settings_of(Store& store, const TopicPartition& name) {
  const Result<LogOptions> stored = store.stored_options(name);
  if (stored.ok()) return *stored;
  if (stored.error().code == ErrorCode::kDamaged)
    print_error(text("{}; using the default settings", to_string(stored.error())));
  return {};  // after another error, opening the log fails too
}

Result<std::shared_ptr<Log>> open_for_maintenance(Store& store, FileSystem& files,
                                                  const PartitionPlace& place, LogOptions options) {
  const std::string directory = text("{}/{}", place.root, to_string(place.name));
  const Progress progress(text("loading {}", directory));
  const auto found = find_partition(files, directory);
  if (found.ok() && found->checkpoints.high_watermark) options.visibility = Visibility::kEmbedder;
  options.retention_ms = -1;
  options.retention_bytes = -1;
  options.local_retention_ms = -1;
  options.local_retention_bytes = -1;
  options.producer_expiration_ms = kUnlimited;
  options.file_delete_delay_ms = 0;
  auto log = store.open_log(place.name, options);
  if (log.ok() || log.error().code != ErrorCode::kDamaged || !files.stat(directory).ok())
    return log;
  Error error = std::move(log).error();
  error.message += "; `oncelog repair --dry-run` shows the next step";
  return error;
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
