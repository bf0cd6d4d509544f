// A data directory: lock, checkpoints, clean-shutdown marker, meta.properties.
#include "txn/datadir/data_dir.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <span>
#include <utility>

#include "recovery/inspect/missing_logs.h"
#include "recovery/inspect/partition_directory.h"
#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/base/unique_number.h"
#include "storage/base/xxh3.h"
#include "storage/internal/private_files.h"
#include "storage/journal/journal_file.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

constexpr std::int64_t kMetaBytesMax = 1 << 20;

std::string text_of(const std::vector<std::byte>& bytes) {
  std::string text(bytes.size(), '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i)
    text[i] = static_cast<char>(bytes[i]);
  return text;
}

std::span<const std::byte> bytes_of(const std::string& text) {
  return std::as_bytes(std::span(text));
}

/// Whether a sync error shows that the directory is not writable, so oncelog did not change it.
bool is_unwritable(const Error& error) {
  return error.sys_errno == EACCES || error.sys_errno == EPERM || error.sys_errno == EINVAL ||
         error.sys_errno == EROFS;
}

/// Creates the missing components of a path and makes all components durable. Existing ones may be
/// left by a process that crashed before it synced them.
Status make_directories(FileSystem& files, const std::string& path, bool is_data_dir) {
  const Result<FileStat> stat = files.stat(path);
  if (stat.ok() && stat->type != FileType::kDirectory)
    return make_error(ErrorCode::kIo, "not a directory").at(path);
  if (!stat.ok() && stat.error().code != ErrorCode::kNotFound) return stat.error();
  const std::size_t slash = path.find_last_of('/');
  std::string parent = slash == std::string::npos ? "." : path.substr(0, slash);
  if (parent.empty()) {
    parent = "/";
  } else if (slash != std::string::npos) {
    const bool is_same = path.ends_with('/') || path.ends_with("/.");
    ONCELOG_TRY(make_directories(files, parent, is_data_dir && is_same));
  }
  if (!stat.ok()) {
    Status made = is_data_dir ? make_private_directory(files, path) : files.make_directory(path);
    if (!made.ok() && made.error().code != ErrorCode::kAlreadyExists) return made;
  }
  Status synced = files.sync_directory(parent);
  if (!synced.ok() && stat.ok() && is_unwritable(synced.error())) return {};
  return synced;
}

Result<bool> has_partition_in_state(FileSystem& files, const std::string& path,
                                    DirectoryState state) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(path));
  return std::ranges::any_of(entries, [state](const DirEntry& entry) {
    const auto name = parse_directory_name(entry.name);
    return entry.type == FileType::kDirectory && name && name->state == state;
  });
}

}  // namespace

DataDir::DataDir(FileSystem& files, Options options, std::shared_ptr<File> lock)
    : files_(files),
      options_(std::move(options)),
      lock_(std::move(lock)),
      scheduler_(IoScheduler::of(lock_->native_handle())),
      earlier_io_(scheduler_ == nullptr ? IoAdmission::Counts() : scheduler_->counts()),
      replayed_journal_(std::make_unique<ReplayedJournal>(files_, options_.path)),
      reserve_(files_, options_.path, lock_->native_handle()) {}

Result<std::unique_ptr<DataDir>> DataDir::open(FileSystem& files, const Options& options,
                                               std::vector<std::string>& notes) {
  const std::string lock_path = options.path + '/' + std::string(kLockFile);
  Result<std::shared_ptr<File>> lock = files.open(lock_path, OpenMode::kReadWrite);
  const bool is_missing = !lock.ok() && lock.error().code == ErrorCode::kNotFound;
  if (!lock.ok()) {
    // The lock file is created last, so its presence proves that the directory's name is durable.
    ONCELOG_TRY(make_directories(files, options.path, true));
    ONCELOG_TRY(refuse_partition_as_data_dir(files, options.path));
    lock = files.open(lock_path, OpenMode::kCreate);
  }
  ONCELOG_TRY(lock.status());
  ONCELOG_TRY((*lock)->lock());
  ONCELOG_TRY_ASSIGN(const FileStat locked, (*lock)->stat());
  if (locked.link_count == 0) {
    return make_error(ErrorCode::kLocked, "another process was releasing the lock; retry")
        .at(lock_path);
  }
  auto directory = std::make_unique<DataDir>(files, options, std::move(*lock));
  directory->file_device_ = locked.device;
  directory->created_lock_file_ = is_missing;
  ONCELOG_TRY(directory->read(notes));
  return directory;
}

DataDir::~DataDir() {
  static_cast<void>(remove_borrowed_lock_file());
}

void DataDir::add_background_io(IoAdmission::Counts& total) const {
  if (scheduler_ == nullptr) return;
  const IoAdmission::Counts now = scheduler_->counts();
  for (std::size_t i = 0; i < total.size(); ++i) {
    total.at(i).bytes += now.at(i).bytes - earlier_io_.at(i).bytes;
    total.at(i).requests += now.at(i).requests - earlier_io_.at(i).requests;
    total.at(i).wait_ns += now.at(i).wait_ns - earlier_io_.at(i).wait_ns;
  }
}

Status DataDir::unlock() {
  const Status removed = remove_borrowed_lock_file();
  const Status closed = lock_->close();
  return removed.ok() ? closed : removed;
}

Status DataDir::remove_borrowed_lock_file() {
  if (!is_borrowed_ || !std::exchange(created_lock_file_, false)) return {};
  return remove_if_exists(files_, options_.path + '/' + std::string(kLockFile));
}

Status DataDir::read(std::vector<std::string>& notes) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, files_.stat(options_.path));
  device_ = stat.device;
  if (options_.maintenance) {
    ONCELOG_TRY_ASSIGN(is_borrowed_,
                       has_partition_in_state(files_, options_.path, DirectoryState::kLive));
  }
  ONCELOG_TRY(format_.load());
  ONCELOG_TRY(reserve_.open());
  for (Checkpoint* const file : {&recovery_points_, &log_starts_, &high_watermarks_, &cleaned_to_})
    ONCELOG_TRY(file->load(files_, options_.path, options_.maintenance, notes));
  ONCELOG_TRY(read_copies(notes));
  found_ends_ = recovery_points_.offsets;
  for (const auto& [name, offset] : high_watermarks_.offsets)
    found_ends_[name] = std::max(found_ends_[name], offset);
  return read_meta_properties();
}

/// A missing or invalid copy starts as its original.
Status DataDir::read_copies(std::vector<std::string>& notes) {
  writes_copies_ = options_.copies_checkpoints;
  for (const auto& [copy, original] : {std::pair(&log_starts_copy_, &log_starts_),
                                       std::pair(&high_watermarks_copy_, &high_watermarks_),
                                       std::pair(&cleaned_to_copy_, &cleaned_to_)}) {
    copy->offsets = original->offsets;
    ONCELOG_TRY(copy->load(files_, options_.path, options_.maintenance, notes));
    writes_copies_ = writes_copies_ || copy->was_read;
    if (!copy->was_read) ++copy->version;  // an empty one is evidence too
  }
  if (!log_starts_copy_.was_read) uncopied_log_starts_ = log_starts_.offsets;
  return {};
}

Status DataDir::remove_clean_marker() {
  const std::string path = options_.path + '/' + std::string(kCleanShutdownFile);
  const Result<FileStat> stat = files_.stat(path);
  if (!stat.ok()) {
    if (stat.error().code == ErrorCode::kNotFound) return {};
    return stat.error();
  }
  const auto bytes = read_whole_file(files_, path, kMetaBytesMax);
  if (!bytes.ok() && bytes.error().code != ErrorCode::kDamaged) return bytes.error();
  ONCELOG_TRY(files_.unlink(path));
  found_marker_ = bytes.ok() ? text_of(*bytes) : encode_clean_shutdown(-1);
  return {};
}

Status DataDir::read_meta_properties() {
  const std::string path = options_.path + '/' + std::string(kMetaPropertiesFile);
  const Result<FileStat> stat = files_.stat(path);
  if (!stat.ok()) {
    if (stat.error().code == ErrorCode::kNotFound) return {};
    return stat.error();
  }
  ONCELOG_TRY_ASSIGN(const std::vector<std::byte> bytes,
                     read_whole_file(files_, path, kMetaBytesMax));
  Result<MetaProperties> properties = decode_meta_properties(text_of(bytes));
  if (!properties.ok()) return Error(properties.error()).at(path);
  meta_ = std::move(properties).value();
  return {};
}

Status DataDir::begin(const std::string& cluster_id, std::int32_t node_id) {
  MetaProperties identity;
  identity.node_id = node_id;
  identity.cluster_id = cluster_id;
  return begin(identity);
}

Status DataDir::begin(const MetaProperties& identity) {
  // An offline tool does not format a directory with partitions.
  if (!meta_ && !is_borrowed_) ONCELOG_TRY(write_meta(identity));
  return mark_unclean();
}

Status DataDir::upgrade_format() {
  const Status stored = format_.store_if_room();
  return !stored.ok() && stored.error().code == ErrorCode::kDiskFull ? Status{} : stored;
}

Status DataDir::write_meta(const MetaProperties& meta) {
  const std::string text = encode_meta_properties(meta);
  ONCELOG_TRY(reserve_.run(Reserve::Use::kDirectory, [&] {
    return replace_file(files_, options_.path, std::string(kMetaPropertiesFile), bytes_of(text));
  }));
  meta_ = meta;
  return {};
}

std::int64_t DataDir::previous_broker_epoch() const {
  return found_marker_ && !has_lost_data_ ? decode_clean_shutdown(*found_marker_) : -1;
}

std::vector<TopicPartition> DataDir::checkpointed_logs() const {
  std::vector<TopicPartition> names;
  for (const auto& [name, end] : found_ends_) {
    if (end > 0) names.push_back(name);
  }
  return names;
}

Status DataDir::mark_unclean() {
  ONCELOG_TRY(remove_clean_marker());
  // This also makes the checkpoint files durable. A process may have crashed between renaming one
  // and syncing the directory, and a log start offset that has been served must never decrease.
  return files_.sync_directory(options_.path);
}

Status DataDir::replay_journal(const JournalReplayOptions& options,
                               std::vector<std::string>& notes) {
  const auto checkpointed = [this](const TopicPartition& name) {
    return checkpointed_state_of(name);
  };
  // The reserve has room for the batches that were only in memory.
  Reserve::Demand demand{Reserve::Use::kDirectory};
  JournalReplayOptions with_reserve = options;
  with_reserve.free_space = [&] { return reserve_.release_piece(demand); };
  Result<JournalReplay> replayed = replayed_journal_->replay(checkpointed, with_reserve);
  while (!replayed.ok() && replayed.error().code == ErrorCode::kDiskFull &&
         !replayed_journal_->exists() && reserve_.release_piece(demand)) {
    replayed = replayed_journal_->replay(checkpointed, with_reserve);
  }
  ONCELOG_TRY_ASSIGN(const JournalReplay replay, std::move(replayed));
  if (!replay.found) return {};
  for (const std::string& note : replay.notes)
    notes.push_back(options_.path + ": " + note);
  const std::lock_guard lock(mutex_);
  for (const ReplayedLog& log : replay.logs) {
    // A deleted log of the same name must not hide the result of the present one.
    if (!log.note.empty()) replayed_[log.name] = log;
    // Reported now, because the journal may be removed before the log is ever opened.
    if (log.set_aside) {
      note_data_loss();
      notes.push_back(options_.path + '/' + std::string(kJournalFile) + ": " + to_string(log.name) +
                      ": " + log.note);
    }
  }
  return {};
}

void DataDir::forget_replay(const TopicPartition& name) {
  const std::lock_guard lock(mutex_);
  replayed_.erase(name);
}

bool DataDir::lists(const TopicPartition& name) const {
  const CheckpointedState entries = checkpointed_state_of(name);
  return entries.recovery_point || entries.high_watermark || entries.log_start;
}

bool DataDir::shows_records(const TopicPartition& name) const {
  const std::lock_guard lock(mutex_);
  return CheckpointEntries{recovery_points_.offsets, high_watermarks_.offsets, log_starts_.offsets}
      .show_records(name);
}

std::vector<TopicPartition> DataDir::logs_with_records() const {
  const std::lock_guard lock(mutex_);
  return CheckpointEntries{recovery_points_.offsets, high_watermarks_.offsets, log_starts_.offsets}
      .logs_with_records();
}

CheckpointedState DataDir::checkpointed_state_of(const TopicPartition& name) const {
  const std::lock_guard lock(mutex_);
  const auto find = [&](const Checkpoint& checkpoint) -> std::optional<Offset> {
    const auto entry = checkpoint.offsets.find(name);
    if (entry == checkpoint.offsets.end()) return std::nullopt;
    return entry->second;
  };
  CheckpointedState checkpointed;
  checkpointed.clean = was_clean();
  checkpointed.recovery_point = find(recovery_points_);
  checkpointed.log_start = find(log_starts_);
  checkpointed.log_start_max = offset_in(log_starts_copy_.offsets, name);
  checkpointed.gaps_end = offset_in(cleaned_to_copy_.offsets, name);
  checkpointed.high_watermark = find(high_watermarks_);
  checkpointed.protects_high_watermark = options_.maintenance;
  if (const auto replayed = replayed_.find(name); replayed != replayed_.end()) {
    add_journal_end(checkpointed, replayed->second.durable_end);
    checkpointed.journal_extended = replayed->second.extended;
    checkpointed.journal_note = replayed->second.note;
  }
  return checkpointed;
}

void DataDir::set(Checkpoint& checkpoint, const TopicPartition& name, Offset offset) {
  const std::lock_guard lock(mutex_);
  checkpoint.set(name, offset);
}

std::optional<Offset> DataDir::saved_recovery_point(const TopicPartition& name) const {
  const std::lock_guard lock(mutex_);
  const auto entry = recovery_points_.saved.find(name);
  if (entry == recovery_points_.saved.end()) return std::nullopt;
  return entry->second;
}

void DataDir::set_recovery_point(const TopicPartition& name, Offset offset) {
  set(recovery_points_, name, offset);
}

std::optional<Offset> DataDir::stored_log_start(const TopicPartition& name, Offset served) const {
  const std::optional<Offset> entry = checkpointed_state_of(name).log_start;
  return entry > served ? served : entry;
}

void DataDir::set_log_start(const TopicPartition& name, Offset offset) {
  raise_log_start_max(name, offset);
  set(log_starts_, name, offset);
}

void DataDir::raise_log_start(const TopicPartition& name, Offset offset) {
  if (offset > checkpointed_state_of(name).log_start.value_or(0)) set_log_start(name, offset);
}

bool DataDir::has_unsaved_log_start(const TopicPartition& name) const {
  const std::lock_guard lock(mutex_);
  return offset_in(log_starts_.saved, name) < offset_in(log_starts_.offsets, name);
}

Status DataDir::save_log_start(const TopicPartition& name) {
  return has_unsaved_log_start(name) ? write() : Status{};
}

void DataDir::raise_log_start_max(const TopicPartition& name, Offset offset) {
  if (offset >= checkpointed_state_of(name).log_start_max) set(log_starts_copy_, name, offset);
}

void DataDir::limit_to_copies(const TopicPartition& name) {
  const std::lock_guard lock(mutex_);
  if (uncopied_log_starts_.erase(name) > 0) {  // only the sidecar can confirm it
    log_starts_copy_.offsets.erase(name);
    ++log_starts_copy_.version;
  }
  for (const auto& [copy, original] : {std::pair(&high_watermarks_copy_, &high_watermarks_),
                                       std::pair(&cleaned_to_copy_, &cleaned_to_)}) {
    const Offset limit = offset_in(copy->offsets, name);
    if (offset_in(original->offsets, name) <= limit) continue;
    original->offsets[name] = limit;
    ++original->version;
  }
}

void DataDir::update_copies(const TopicPartition& name, Offset log_start) {
  {
    const std::lock_guard lock(mutex_);
    uncopied_log_starts_.erase(name);
  }
  if (log_start > 0) raise_log_start_max(name, log_start);
  set(high_watermarks_copy_, name, checkpointed_state_of(name).high_watermark.value_or(kNoOffset));
  raise_gaps_end(name, cleaned_to(name).value_or(0));
}

void DataDir::set_high_watermark(const TopicPartition& name, Offset offset) {
  if (offset == kNoOffset && options_.maintenance) return;
  set(high_watermarks_copy_, name, offset);
  set(high_watermarks_, name, offset);
}

void DataDir::note_log_end(const TopicPartition& name, Offset end) {
  const auto found = found_ends_.find(name);
  if (found != found_ends_.end() && end < found->second) note_data_loss();
}

bool DataDir::lower_high_watermark(const TopicPartition& name, Offset offset) {
  note_log_end(name, offset);
  if (checkpointed_state_of(name).high_watermark.value_or(offset) > offset) {
    set_high_watermark(name, offset);
    return true;
  }
  // An earlier call may have lowered it in memory and then failed to write the file.
  const std::lock_guard lock(mutex_);
  const auto saved = high_watermarks_.saved.find(name);
  return saved != high_watermarks_.saved.end() && saved->second > offset;
}

std::optional<Offset> DataDir::cleaned_to(const TopicPartition& name) const {
  const std::lock_guard lock(mutex_);
  const auto entry = cleaned_to_.offsets.find(name);
  if (entry == cleaned_to_.offsets.end()) return std::nullopt;
  return entry->second;
}

void DataDir::set_cleaned_to(const TopicPartition& name, Offset offset) {
  if (offset == kNoOffset) set(cleaned_to_copy_, name, kNoOffset);
  raise_gaps_end(name, offset);
  set(cleaned_to_, name, offset);
}

void DataDir::raise_gaps_end(const TopicPartition& name, Offset offset) {
  if (offset > checkpointed_state_of(name).gaps_end) set(cleaned_to_copy_, name, offset);
}

void DataDir::lower_cleaned_to(const TopicPartition& name, Offset offset) {
  if (cleaned_to(name).value_or(offset) > offset) set(cleaned_to_, name, offset);
}

bool DataDir::lower_gaps_end(const TopicPartition& name, Offset offset) {
  if (checkpointed_state_of(name).gaps_end <= offset) return false;
  set(cleaned_to_copy_, name, offset);
  return true;
}

void DataDir::erase(const TopicPartition& name) {
  set_recovery_point(name, kNoOffset);
  set_log_start(name, kNoOffset);
  for (Checkpoint* const checkpoint :
       {&high_watermarks_, &high_watermarks_copy_, &log_starts_copy_})
    set(*checkpoint, name, kNoOffset);
  forget_replay(name);
  set_cleaned_to(name, kNoOffset);
}

Status DataDir::forget(const TopicPartition& name) {
  erase(name);
  return dirty() ? write() : Status{};
}

/// REQUIRES: `mutex_` is held.
bool DataDir::are_entries_in_files(const TopicPartition& name) const {
  const std::array files{&recovery_points_, &log_starts_,           &high_watermarks_, &cleaned_to_,
                         &log_starts_copy_, &high_watermarks_copy_, &cleaned_to_copy_};
  return std::ranges::any_of(files, [&name](const Checkpoint* file) {
    return file->saved.contains(name) || file->attempted.contains(name);
  });
}

void DataDir::erase_marked(const TopicPartition& name) {
  erase(name);
  {
    const std::lock_guard lock(mutex_);
    if (is_writing_ || are_entries_in_files(name)) {
      marked_.insert(name);
      return;
    }
  }
  remove_marker(name);
}

/// After an error, the next startup or the next creation of the log removes it.
void DataDir::remove_marker(const TopicPartition& name) {
  static_cast<void>(files_.remove_directory(deletion_marker_path(options_.path, name)));
}

bool DataDir::may_store_erased(const TopicPartition& name) const {
  const std::lock_guard lock(mutex_);
  return marked_.contains(name) || are_entries_in_files(name);
}

bool DataDir::dirty() const {
  const std::lock_guard lock(mutex_);
  if (!marked_.empty()) return true;
  for (const Checkpoint* checkpoint :
       {&recovery_points_, &log_starts_, &high_watermarks_, &cleaned_to_}) {
    if (checkpoint->version != checkpoint->saved_version) return true;
  }
  return writes_copies_ && cleaned_to_copy_.version != cleaned_to_copy_.saved_version;
}

Status DataDir::reconcile(const TopicPartition& name) {
  // The other offsets may lag on disk, but a served log start offset must be durable.
  bool differs = has_unsaved_log_start(name);
  std::unique_lock lock(mutex_);
  for (const Checkpoint* file :
       {&recovery_points_, &log_starts_, &high_watermarks_, &cleaned_to_}) {
    const Offset stored = std::max(offset_in(file->saved, name), offset_in(file->attempted, name));
    differs = differs || stored > offset_in(file->offsets, name);
  }
  lock.unlock();
  return differs ? write() : Status{};
}

Status DataDir::write() {
  const std::lock_guard writing(write_mutex_);
  ONCELOG_TRY(failure());
  std::unique_lock lock(mutex_);
  const std::set<TopicPartition> omitted = marked_;
  is_writing_ = true;
  lock.unlock();
  Status written = reserve_.run(Reserve::Use::kDirectory, [this] { return write_files(); });
  last_write_failed_ = !written.ok() && written.error().code != ErrorCode::kDiskFull;
  if (written.ok()) {
    guard_.create_if_postponed();
    for (const TopicPartition& name : omitted)
      remove_marker(name);
  }
  lock.lock();
  is_writing_ = false;
  if (written.ok())
    std::erase_if(marked_, [&](const TopicPartition& name) { return omitted.contains(name); });
  return written;
}

Status DataDir::probe() {
  {
    const std::lock_guard lock(mutex_);
    ++recovery_points_.version;
  }
  return write();
}

void DataDir::fail(const Error& cause) {
  const std::lock_guard lock(mutex_);
  failure_ = cause;
  has_failed_ = true;
}

Status DataDir::failure() const {
  if (!has_failed_) return {};
  const std::lock_guard lock(mutex_);
  return failure_;
}

Status DataDir::write_files() {
  ONCELOG_TRY(write(recovery_points_, nullptr));
  ONCELOG_TRY(write(log_starts_, &log_starts_copy_));
  ONCELOG_TRY(write(high_watermarks_, &high_watermarks_copy_));
  return write(cleaned_to_, &cleaned_to_copy_);
}

/// The copy is captured last and written first, so that it is never behind the original.
Status DataDir::write(Checkpoint& checkpoint, Checkpoint* first) {
  OffsetCheckpoint offsets;
  std::uint64_t version = 0;
  {
    const std::lock_guard lock(mutex_);
    if (checkpoint.version != checkpoint.saved_version) {
      version = checkpoint.version;
      offsets = checkpoint.offsets;
    }
  }
  if (first != nullptr && writes_copies_) ONCELOG_TRY(write(*first, nullptr));
  if (version == 0) return {};
  Status written = checkpoint.save(files_, options_.path, offsets);
  const std::lock_guard lock(mutex_);
  checkpoint.on_saved(written, std::move(offsets), version);
  return written;
}

Status DataDir::write_clean_marker(std::int64_t broker_epoch) {
  ONCELOG_TRY(failure());
  if (!was_clean()) {
    ONCELOG_TRY_ASSIGN(const bool has_future,
                       has_partition_in_state(files_, options_.path, DirectoryState::kFuture));
    if (has_future) return files_.sync_directory(options_.path);
  }
  const std::int64_t epoch = broker_epoch >= 0 ? broker_epoch : options_.broker_epoch;
  const bool keeps_epoch = found_marker_ && epoch < 0 && !has_lost_data_;
  const std::string text = keeps_epoch ? *found_marker_ : encode_clean_shutdown(epoch);
  return reserve_.run(Reserve::Use::kDirectory, [&] {
    return replace_file(files_, options_.path, std::string(kCleanShutdownFile), bytes_of(text));
  });
}

std::string hex_of(const Uuid& id) {
  static constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  text.reserve(2 * id.bytes.size());
  for (const std::uint8_t byte : id.bytes) {
    text.push_back(kDigits[byte >> 4]);
    text.push_back(kDigits[byte & 0x0f]);
  }
  return text;
}

Uuid make_uuid(std::string_view seed, std::int64_t wall_ms, std::int64_t monotonic_ns) {
  std::string text(seed);
  std::array<std::byte, 24> numbers{};
  store_be(std::span(numbers), 0, wall_ms);
  store_be(std::span(numbers), 8, monotonic_ns);
  store_be(std::span(numbers), 16, static_cast<std::int64_t>(next_unique_number()));
  for (const std::byte b : numbers)
    text.push_back(static_cast<char>(b));
  const Hash128 hash = xxh3_128(std::as_bytes(std::span(text)));
  Uuid id;
  for (std::size_t i = 0; i < 8; ++i) {
    id.bytes[i] = static_cast<std::uint8_t>(hash.high >> (8 * i));
    id.bytes[8 + i] = static_cast<std::uint8_t>(hash.low >> (8 * i));
  }
  id.bytes[6] = static_cast<std::uint8_t>((id.bytes[6] & 0x0FU) | 0x40U);  // RFC 4122 version 4
  id.bytes[8] = static_cast<std::uint8_t>((id.bytes[8] & 0x3FU) | 0x80U);  // and variant
  return id;
}

}  // namespace oncelog
