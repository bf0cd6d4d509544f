// Replays a journal in two passes. The first finds the void entries, and is skipped if the header
// says that there are none. The second writes the live entries.
//
// The second pass is a pipeline: it reads one chunk of the journal, queues the entries of the
// previous chunk by log, and writes earlier ones directly from the read buffers. The three stages
// run concurrently if threads are available. Entries are written a window of chunks at a time, so
// that a log's segment is opened, compared and written once for many of them.
//
// The journal is read with `O_DIRECT`. Only a replay with `rewrites_last_writes` uses the page
// cache, if the journal is already cached or its void entries need a second pass. A log that fails,
// or a write that needs space from the reserve, does not restart the replay.
#include "recovery/journal/journal_replay.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <unordered_map>
#include <utility>

#include "index/text_files.h"
#include "recovery/journal/journal_target.h"
#include "recovery/plan/plan.h"
#include "storage/base/message_text.h"
#include "storage/io/device_calls.h"
#include "storage/io/read_only_file.h"
#include "storage/io/shared_sync.h"
#include "storage/journal/journal_reader.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The chunks whose entries are written together.
struct ReplayWindow {
  std::size_t chunks = 1;
  std::int64_t chunk_bytes = JournalReader::kChunkBytesMin;
};

/// A restart must not need much more memory than serving did, and a store with a large journal has
/// large tails. Replay may take 1.5 windows and 12 MiB (docs/internals/recovery.md#replay). The
/// reader's buffers get 1.25 windows and 8 MiB, and the rest is for queues and comparisons.
ReplayWindow replay_window(std::size_t logs, std::int64_t journal_bytes) {
  constexpr std::int64_t kBytesPerLog = 64 << 10;  // larger writes gain little
  constexpr std::int64_t kWindowsPerJournal = 8;
  constexpr std::int64_t kWindowBytesMax = 256 << 20;
  constexpr std::int64_t kLargeChunkBytes = 4 << 20;  // the reader has two besides the window
  const std::int64_t bytes = std::min({static_cast<std::int64_t>(logs) * kBytesPerLog,
                                       journal_bytes / kWindowsPerJournal, kWindowBytesMax});
  const auto chunks = static_cast<std::size_t>((bytes + bytes / 4) / kLargeChunkBytes);
  return chunks == 0 ? ReplayWindow{} : ReplayWindow{chunks, kLargeChunkBytes};
}

/// Comparing an entry with its segment waits for the device, so many logs get more threads.
std::size_t replay_tasks(std::size_t logs) {
  constexpr std::size_t kLogsPerTask = 32;  // whose window leaves room for a task's buffer
  return std::clamp<std::size_t>(logs / kLogsPerTask, 3, 8);
}

/// The topic is part of a log's identity, because callers choose topic ids and copies keep them.
JournalLogName log_name_of(const JournalEntry& entry) {
  return {entry.topic_id, {std::string(entry.topic), entry.partition}};
}

struct LogNameHash {
  std::size_t operator()(const JournalLogName& name) const noexcept {
    std::uint64_t part = 0;  // topic ids are random
    std::memcpy(&part, name.topic_id.data(), sizeof(part));
    return part ^ (static_cast<std::uint64_t>(name.partition.partition) * 0x9e3779b97f4a7c15U);
  }
};

/// Tracks which entries of a log are live, that is, not cancelled by a later void entry.
struct LiveEntries {
  std::uint64_t seen = 0;          // number of the log's entries so far
  std::uint64_t void_through = 0;  // entries up to this number are void
  std::uint64_t synced_through = 0;
  Offset synced_end = 0;  // entries up to `synced_through` that end at or below it are void too
  std::unique_ptr<JournalTarget> target;

  void on_void(Offset end_offset) {
    if (end_offset == kAllEntries) {
      void_through = seen;
      synced_end = 0;  // later entries may have lower offsets
    } else {
      synced_through = seen;
      synced_end =
          std::max(synced_end, end_offset);  // offsets only rise between two kAllEntries voids
    }
  }
  bool is_live(std::uint64_t number, Offset end_offset) const {
    return number > void_through && (number > synced_through || end_offset > synced_end);
  }
};

/// Reads a journal through the page cache. That fails for more than a bad sector's own block, so a
/// failed read is repeated directly.
class CachedJournalFile final : public ReadOnlyFile {
 public:
  CachedJournalFile(std::shared_ptr<File> cached, std::shared_ptr<File> direct)
      : cached_(std::move(cached)), direct_(std::move(direct)) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    start_reading(cached_->native_handle(), position, std::ssize(into));
    Result<std::size_t> read = cached_->read_at(position, into);
    return read.ok() ? std::move(read) : direct_->read_at(position, into);
  }
  Result<FileStat> stat() override { return direct_->stat(); }
  const std::string& path() const noexcept override { return direct_->path(); }

 private:
  const std::shared_ptr<File> cached_;
  const std::shared_ptr<File> direct_;
};

/// Null unless the page cache spares the device a second read of the frames.
std::shared_ptr<File> open_if_read_twice(FileSystem& files, const std::shared_ptr<File>& direct,
                                         const JournalReader& reader) {
  if (direct->native_handle() < 0) return nullptr;
  const Result<std::shared_ptr<File>> cached = files.open(direct->path(), OpenMode::kRead);
  if (!cached.ok()) return nullptr;
  const std::int64_t start = reader.header().start_position;
  const std::int64_t bytes = std::min(kJournalFrameBytesMax, reader.size() - start);
  if (reader.header().has_no_voids && !(*cached)->is_resident(start, bytes)) return nullptr;
  return std::make_shared<CachedJournalFile>(*cached, direct);
}

class JournalReplayer {
 public:
  JournalReplayer(FileSystem& files, const std::string& data_dir,
                  const std::function<CheckpointedState(const TopicPartition&)>& checkpointed_of,
                  const JournalReplayOptions& options)
      : files_(files),
        data_dir_(data_dir),
        checkpointed_of_(checkpointed_of),
        options_(options),
        files_to_hold_(static_cast<std::int64_t>(options.unsynced_files_max)) {}

  Status replay(JournalNumber number);
  Result<JournalReplay> finish();

 private:
  /// The logs that have had one name, oldest first. They share a directory, and so a thread.
  using Targets = std::vector<JournalTarget*>;

  bool is_wanted(const JournalEntry& entry) const;
  Status note_if_lost(JournalNumber number);
  void note_losses(const JournalReader& reader, JournalNumber number);
  Status make_frame_durable(const JournalReader& reader);
  Status find_voids(JournalReader& reader);
  Status apply(JournalReader& reader);
  Status take_entries(JournalReader& reader);
  Result<JournalTarget*> target_of(const JournalEntry& entry, bool has_no_voids);
  std::vector<Targets> stage();
  void write_groups(std::span<const Targets> staged, std::atomic<std::size_t>& next) const;
  Status finish_writes(const std::vector<Targets>& staged);
  Status skip_if_failed(JournalTarget& target, Status status);
  Result<JournalReader> open_reader(const std::shared_ptr<File>& file);
  Status sync_file_system(bool defers);
  Status sync_or_defer();

  FileSystem& files_;
  const std::string& data_dir_;
  const std::function<CheckpointedState(const TopicPartition&)>& checkpointed_of_;
  const JournalReplayOptions& options_;
  std::atomic<std::int64_t> files_to_hold_;
  std::map<TopicPartition, Targets> partitions_;
  std::unordered_map<JournalLogName, LiveEntries, LogNameHash> logs_;
  std::vector<JournalTarget*> targets_;          // in the order of their first entries
  std::string path_;                             // of the journal that is being replayed
  std::uint64_t durable_sequence_ = 0;           // its last frame that is known to be durable
  std::set<TopicPartition> orphaned_;            // its vanished logs with live entries
  std::unique_ptr<FileSystemSync> file_system_;  // null: files are synced individually
  JournalReplay out_;
};

bool JournalReplayer::is_wanted(const JournalEntry& entry) const {
  if (options_.only.empty()) return true;
  const auto log = options_.only.find(log_name_of(entry));
  if (log == options_.only.end()) return false;
  return entry.kind == JournalEntry::Kind::kVoid ||
         (entry.end_offset > log->second.begin && entry.end_offset <= log->second.end);
}

/// The last frame of a chunk is rewritten too, because only a later read shows whether more follow.
Status JournalReplayer::make_frame_durable(const JournalReader& reader) {
  if (!options_.rewrites_last_writes || reader.sequence() <= durable_sequence_) return {};
  durable_sequence_ = reader.sequence();
  if (reader.was_durable()) return {};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(path_, OpenMode::kReadWrite));
  ONCELOG_TRY(file->write_at(reader.next_position() - std::ssize(reader.frame()), reader.frame()));
  return file->sync();
}

Status JournalReplayer::find_voids(JournalReader& reader) {
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
    if (!entry) return {};
    ONCELOG_TRY(make_frame_durable(reader));
    if (!is_wanted(*entry)) continue;
    LiveEntries& log = logs_[log_name_of(*entry)];
    if (entry->kind == JournalEntry::Kind::kVoid) {
      log.on_void(entry->end_offset);
    } else {
      ++log.seen;
    }
  }
}

/// The log to replay the entry into, or null if the entry is skipped.
Result<JournalTarget*> JournalReplayer::target_of(const JournalEntry& entry, bool has_no_voids) {
  if (!is_wanted(entry)) return nullptr;
  if (entry.kind == JournalEntry::Kind::kVoid) {
    if (!has_no_voids) return nullptr;
    return make_error(ErrorCode::kDamaged,
                      "the journal contains a void entry that its header does not declare");
  }
  LiveEntries& log = logs_[log_name_of(entry)];
  if (!log.is_live(++log.seen, entry.end_offset)) return nullptr;
  if (!log.target) {
    const TopicPartition name{std::string(entry.topic), entry.partition};
    ONCELOG_TRY(check_topic_name(name.topic));
    if (options_.has_vanished && options_.has_vanished(name)) orphaned_.insert(name);
    log.target = std::make_unique<JournalTarget>(files_, data_dir_, name, checkpointed_of_(name),
                                                 files_to_hold_);
    targets_.push_back(log.target.get());
    partitions_[name].push_back(log.target.get());
    if (options_.topics && !options_.topics->contains(name.topic)) {
      log.target->skip();
      out_.left_out.insert(name);
    } else if (options_.claim_log) {
      ONCELOG_TRY(skip_if_failed(*log.target, options_.claim_log(name)));
    }
  }
  return log.target->is_skipped() ? nullptr : log.target.get();
}

/// Queues the entries of the current chunk. Concurrent writes use the previous window, which the
/// reader keeps in memory.
Status JournalReplayer::take_entries(JournalReader& reader) {
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next_in_chunk());
    if (!entry) return {};
    ONCELOG_TRY(make_frame_durable(reader));
    ONCELOG_TRY_ASSIGN(JournalTarget* const target,
                       target_of(*entry, reader.header().has_no_voids));
    if (target != nullptr) ONCELOG_TRY(target->take(*entry));
  }
}

std::vector<JournalReplayer::Targets> JournalReplayer::stage() {
  std::vector<Targets> staged;
  for (const auto& [name, targets] : partitions_) {
    Targets with_entries;
    for (JournalTarget* const target : targets) {
      if (target->stage()) with_entries.push_back(target);
    }
    if (!with_entries.empty()) staged.push_back(std::move(with_entries));
  }
  return staged;
}

/// Takes groups of logs from `next` on. Their tails were written together, so reads of them merge.
void JournalReplayer::write_groups(std::span<const Targets> staged,
                                   std::atomic<std::size_t>& next) const {
  constexpr std::size_t kGroupLogsMax = 128;
  const std::size_t size =
      options_.merges_reads
          ? std::clamp<std::size_t>(std::min(staged.size() / 16, files_.descriptor_limit() / 64), 1,
                                    kGroupLogsMax)
          : 1;
  for (std::size_t first = next.fetch_add(size); first < staged.size();
       first = next.fetch_add(size)) {
    const auto group = staged.subspan(first, std::min(size, staged.size() - first));
    std::vector<SmallRead> reads;
    for (const Targets& targets : group) {
      if (size > 1) targets.front()->add_first_read(reads);
    }
    if (!reads.empty()) read_together_on_new_thread(std::exchange(reads, {}));
    for (const Targets& targets : group)
      std::ranges::for_each(targets, &JournalTarget::write_staged);
  }
}

Status JournalReplayer::skip_if_failed(JournalTarget& target, Status status) {
  if (status.ok() || !options_.skip_failed_log) return status;
  if (!options_.skip_failed_log(target.result().name, status.error())) return status;
  for (JournalTarget* const same_name : partitions_.at(target.result().name))
    same_name->skip();
  return {};
}

/// Handles the errors of a window's writes, so that the journal need not be read again.
Status JournalReplayer::finish_writes(const std::vector<Targets>& staged) {
  const auto lacks_space = [this](const Status& status) {
    return options_.free_space && !status.ok() && status.error().code == ErrorCode::kDiskFull;
  };
  for (const Targets& targets : staged) {
    for (JournalTarget* const target : targets) {
      // The first retry uses any space that was freed for the logs before this one.
      for (bool retries = lacks_space(target->write_status()); retries;) {
        target->write_staged();
        retries = lacks_space(target->write_status()) && options_.free_space();
      }
      ONCELOG_TRY(skip_if_failed(*target, target->write_status()));
    }
  }
  return {};
}

Status JournalReplayer::apply(JournalReader& reader) {
  for (auto& [key, log] : logs_)
    log.seen = 0;
  std::vector<Targets> staged;
  std::size_t queued_chunks = 0;
  for (bool has_chunk = true; has_chunk || !staged.empty();) {
    if (has_chunk) {
      ONCELOG_TRY_ASSIGN(has_chunk, reader.next_chunk());
    }
    std::atomic<std::size_t> next{0};
    const auto work = [&](std::size_t thread) -> Status {
      if (thread == 0 && has_chunk) ONCELOG_TRY(take_entries(reader));
      if (thread == 1 && has_chunk) reader.read_ahead();
      write_groups(staged, next);
      return {};
    };
    std::vector<Status> status(replay_tasks(staged.size()));
    if (options_.in_parallel && !targets_.empty()) {
      options_.in_parallel(status.size(), [&](std::size_t i) { status.at(i) = work(i); });
    } else {
      status[0] = work(0);
    }
    for (Status& one : status)
      ONCELOG_TRY(std::move(one));
    ONCELOG_TRY(finish_writes(std::exchange(staged, {})));
    if (options_.on_progress) options_.on_progress(reader.bytes_read());
    const ReplayWindow window =
        replay_window(targets_.size() - out_.left_out.size(), reader.size());
    reader.keep_chunks(++queued_chunks, window.chunk_bytes);
    if (!has_chunk || queued_chunks >= window.chunks) {
      staged = stage();
      queued_chunks = 0;
    }
  }
  return {};
}

/// Replaces the syncs of many files with one. If it fails, their own syncs show which are affected.
Status JournalReplayer::sync_file_system(bool defers) {
  std::size_t files = 0;
  for (const JournalTarget* target : targets_)
    files += target->count_unsynced(!defers);
  if (file_system_ == nullptr || !SharedSync::is_worthwhile(files)) return {};
  ONCELOG_TRY_ASSIGN(const FileStat directory, files_.stat(data_dir_));
  if (!file_system_->sync().ok()) return {};
  for (JournalTarget* target : targets_)
    target->on_synced(directory.device);
  return {};
}

/// Syncs the written files. Those that are held open are left to the caller if every log's replay
/// is repeatable.
Status JournalReplayer::sync_or_defer() {
  const bool defer = std::all_of(targets_.begin(), targets_.end(), [](const JournalTarget* target) {
    return target->is_repeatable();
  });
  out_.is_repeatable = defer;
  ONCELOG_TRY(sync_file_system(defer));
  for (JournalTarget* target : targets_) {
    ONCELOG_TRY(skip_if_failed(*target, target->sync_files(!defer)));
    if (!defer) continue;
    for (std::shared_ptr<File>& file : target->take_unsynced())
      out_.unsynced.push_back(std::move(file));
  }
  return {};
}

Result<JournalReader> JournalReplayer::open_reader(const std::shared_ptr<File>& file) {
  // The last writes of a killed process may be only in the page cache. Without a sync, this replay
  // could obey a void entry that a power loss then removes before the next replay.
  Status synced;
  if (options_.rewrites_last_writes) {
    synced = make_journal_header_durable(files_, path_);
  } else if (!options_.frames) {
    synced = file->sync();
  }
  Result<JournalReader> reader = JournalReader::open(file, options_.frames);
  if (!reader.ok() && is_unreadable_block(reader.error()) && reader.error().position >= 0) {
    Error unreadable = std::move(reader).error();
    if (options_.skips_unreadable) unreadable.code = ErrorCode::kDamaged;
    return unreadable;
  }
  ONCELOG_TRY(synced);
  // Cached frames may not be durable, unless the last one is rewritten (J5).
  if (reader.ok() && options_.rewrites_last_writes) {
    if (const std::shared_ptr<File> cached = open_if_read_twice(files_, file, *reader))
      reader = JournalReader::open(cached, options_.frames);
  }
  if (reader.ok() && options_.skips_unreadable) reader->skip_unreadable_frames();
  return reader;
}

Status JournalReplayer::replay(JournalNumber number) {
  path_ = journal_path(data_dir_, number);
  durable_sequence_ = 0;
  Result<std::shared_ptr<File>> file = files_.open(path_, OpenMode::kReadDirect);
  if (!file.ok())
    return file.error().code == ErrorCode::kNotFound ? note_if_lost(number) : file.status();
  ONCELOG_TRY_ASSIGN(JournalReader reader, open_reader(*file));
  if (options_.may_sync_file_system && !out_.found) {
    // If the error lasts, the individual syncs report it.
    Result<std::unique_ptr<FileSystemSync>> prepared = files_.prepare_file_system_sync(data_dir_);
    if (prepared.ok()) file_system_ = std::move(prepared).value();
  }
  out_.found = true;
  out_.journals.push_back(number);
  if (!reader.header().has_no_voids) {
    ONCELOG_TRY(find_voids(reader));
    reader.rewind();
  }
  if (Status applied = apply(reader); !applied.ok()) {
    Error error = std::move(applied).error();
    if (error.path.empty()) error.path = path_;
    return error;
  }
  out_.bytes_read += reader.bytes_read();
  note_losses(reader, number);
  return {};
}

Status JournalReplayer::note_if_lost(JournalNumber number) {
  ONCELOG_TRY_ASSIGN(const bool is_lost, is_journal_lost(files_, data_dir_, number));
  if (is_lost) out_.losses.push_back({JournalLoss::Cause::kMissing, number});
  return {};
}

void JournalReplayer::note_losses(const JournalReader& reader, JournalNumber number) {
  const std::uint64_t generation = reader.header().generation;
  if (reader.lost_frames() > 0) {
    out_.notes.push_back(
        journal_file_name(number) + ": " +
        count_text(static_cast<std::int64_t>(reader.lost_frames()), "corrupt frame") +
        ": logs may have lost acknowledged batches");
  }
  if (reader.lost_frames() > 0 || reader.is_truncated())
    out_.losses.push_back({JournalLoss::Cause::kCorrupt, number, generation});
  if (!orphaned_.empty())
    out_.losses.push_back({JournalLoss::Cause::kOrphaned, number, generation});
  for (const TopicPartition& name : std::exchange(orphaned_, {})) {
    out_.notes.push_back(journal_file_name(number) + ": cannot restore the records of " +
                         to_string(name) + ", which has no directory");
  }
}

Result<JournalReplay> JournalReplayer::finish() {
  for (JournalTarget* target : targets_) {
    if (!target->is_skipped()) ONCELOG_TRY(skip_if_failed(*target, target->finish()));
  }
  ONCELOG_TRY(sync_or_defer());
  out_.logs.reserve(targets_.size());
  for (const JournalTarget* target : targets_) {
    out_.bytes_written += target->bytes_written();
    if (target->is_skipped()) continue;
    out_.logs.push_back(target->result());
  }
  return std::move(out_);
}

}  // namespace

void add_journal_end(CheckpointedState& checkpointed, Offset durable_end) {
  checkpointed.journal_end = durable_end;
  if (durable_end > checkpointed.recovery_point.value_or(0)) checkpointed.clean = false;
}

/// A write past the end of a file sets its size, as a truncation does. A write inside the file does
/// not, so the size of such a segment may still be that of a dropped truncation. The same is true
/// if an earlier attempt to open the log has changed the size since the replay.
void trust_synced_replay(RecoveryPlan& plan) {
  const CheckpointedState& replayed = plan.checkpointed;
  if (!replayed.journal_end) return;
  for (SegmentPlan& segment : plan.segments) {
    if (segment.next_offset <= *replayed.journal_end) segment.on_disk_from = 0;
    segment.has_durable_size = replayed.journal_extended ==
                               ExtendedSegment{segment.open.base_offset, segment.summary.size};
  }
}

Result<JournalReplay> replay_journal(
    FileSystem& files, const std::string& data_dir,
    const std::function<CheckpointedState(const TopicPartition&)>& checkpointed_of,
    const JournalReplayOptions& options) {
  std::vector<JournalNumber> numbers{options.journal.value_or(0)};
  if (!options.journal) {
    ONCELOG_TRY_ASSIGN(numbers, list_journals(files, data_dir));
  }
  JournalReplayer replayer(files, data_dir, checkpointed_of, options);
  for (const JournalNumber number : numbers)
    ONCELOG_TRY(replayer.replay(number));
  return replayer.finish();
}

}  // namespace oncelog
