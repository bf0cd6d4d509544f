// Replay of the journal: one pass finds what counts, if not all does, and another writes it.
//
// The second pass reads one part of the journal, takes the entries of the one before and writes
// those of the one before that, right from the memory that they were read into: all at once, where
// there are threads.
#include "recovery/journal/journal_replay.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>

#include "index/text_files.h"
#include "recovery/journal/journal_target.h"
#include "storage/journal/journal_reader.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The topic is part of a log's identity, because callers choose topic ids and copies keep them.
JournalLogName log_name_of(const JournalEntry& entry) {
  return {entry.topic_id, {std::string(entry.topic), entry.partition}};
}

struct LogNameHash {
  std::size_t operator()(const JournalLogName& name) const noexcept {
    std::uint64_t part = 0;  // an id is random
    std::memcpy(&part, name.topic_id.data(), sizeof(part));
    return part ^ (static_cast<std::uint64_t>(name.partition.partition) * 0x9e3779b97f4a7c15U);
  }
};

/// Which entries of a log count. Those after the last barrier, unless a later entry covers them.
struct Counting {
  std::uint64_t seen = 0;          // entries of the log so far
  std::uint64_t void_through = 0;  // all of the first so many are void
  std::uint64_t synced_through = 0;
  Offset synced_end = 0;  // of the first `synced_through`, those that end here or below, too
  std::unique_ptr<JournalTarget> target;

  void on_void(Offset end_offset) {
    if (end_offset == kAllEntries) {
      void_through = seen;
      synced_end = 0;  // later entries may have lower offsets
    } else {
      synced_through = seen;
      synced_end = std::max(synced_end, end_offset);  // between such entries offsets only rise
    }
  }
  bool counts(std::uint64_t number, Offset end_offset) const {
    return number > void_through && (number > synced_through || end_offset > synced_end);
  }
};

class Replaying {
 public:
  Replaying(FileSystem& files, const std::string& root,
            const std::function<RootFacts(const TopicPartition&)>& facts_of,
            const JournalReplayOptions& options)
      : files_(files),
        root_(root),
        facts_of_(facts_of),
        options_(options),
        files_to_hold_(options.unsynced_files_max) {}

  Status replay(JournalNumber number);
  Result<JournalReplay> finish();

 private:
  bool is_wanted(const JournalEntry& entry) const;
  Status find_voids(JournalReader& reader);
  Status apply(JournalReader& reader);
  Status take_some(JournalReader& reader);
  Result<JournalTarget*> target_of(const JournalEntry& entry, bool is_plain);
  Status sync_or_leave();

  FileSystem& files_;
  const std::string& root_;
  const std::function<RootFacts(const TopicPartition&)>& facts_of_;
  const JournalReplayOptions& options_;
  std::size_t files_to_hold_;
  bool closed_by_other_ = false;
  std::unordered_map<JournalLogName, Counting, LogNameHash> logs_;
  std::vector<JournalTarget*> targets_;  // in the order of their first entries
  bool at_end_ = false;
  bool part_is_over_ = true;
  std::optional<JournalEntry> entry_;  // the next one, read and not taken yet
  JournalTarget* target_ = nullptr;    // of that
  JournalReplay out_;
};

bool Replaying::is_wanted(const JournalEntry& entry) const {
  if (!options_.skipped.empty() &&
      options_.skipped.contains({std::string(entry.topic), entry.partition})) {
    return false;
  }
  return options_.only == nullptr || *options_.only == log_name_of(entry);
}

Status Replaying::find_voids(JournalReader& reader) {
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
    if (!entry) return {};
    if (!is_wanted(*entry)) continue;
    Counting& log = logs_[log_name_of(*entry)];
    if (entry->kind == JournalEntry::Kind::kVoid) {
      log.on_void(entry->end_offset);
    } else {
      ++log.seen;
    }
  }
}

/// Where the entry goes; null when it does not count.
Result<JournalTarget*> Replaying::target_of(const JournalEntry& entry, bool is_plain) {
  if (!is_wanted(entry)) return nullptr;
  if (entry.kind == JournalEntry::Kind::kVoid) {
    if (!is_plain) return nullptr;
    return make_error(ErrorCode::kDamaged,
                      "the journal contains a void entry that its header does not declare");
  }
  Counting& log = logs_[log_name_of(entry)];
  if (!log.counts(++log.seen, entry.end_offset)) return nullptr;
  if (entry.end_offset > options_.end_offset_max) return nullptr;
  if (!log.target) {
    const TopicPartition name{std::string(entry.topic), entry.partition};
    ONCELOG_TRY(check_topic_name(name.topic));
    log.target = std::make_unique<JournalTarget>(files_, root_, name, facts_of_(name),
                                                 closed_by_other_, files_to_hold_);
    targets_.push_back(log.target.get());
  }
  return log.target.get();
}

/// Up to the end of a part of the journal, or an entry that has to wait. What is being written
/// meanwhile is of this part or of the one before, which is as long as the reader keeps it.
Status Replaying::take_some(JournalReader& reader) {
  for (;;) {
    if (!entry_) {
      ONCELOG_TRY_ASSIGN(entry_, reader.next_of_part());
      part_is_over_ = !entry_;
      if (part_is_over_) return {};
      ONCELOG_TRY_ASSIGN(target_, target_of(*entry_, reader.header().is_plain));
    }
    if (target_ != nullptr) {
      ONCELOG_TRY_ASSIGN(const bool taken, target_->take(*entry_));
      if (!taken) return {};
    }
    entry_.reset();
  }
  return {};
}

Status Replaying::apply(JournalReader& reader) {
  const Result<FileStat> marker = files_.stat(root_ + '/' + std::string(kCleanShutdownFile));
  if (!marker.ok() && marker.error().code != ErrorCode::kNotFound) return marker.error();
  closed_by_other_ = marker.ok();
  for (auto& [key, log] : logs_)
    log.seen = 0;
  std::vector<JournalTarget*> packed;
  while (!at_end_ || !packed.empty()) {
    if (!at_end_ && part_is_over_) {
      ONCELOG_TRY_ASSIGN(const bool found, reader.next_part());
      at_end_ = !found;
    }
    std::array<Status, 3> status;
    std::atomic<std::size_t> next{0};
    const auto task = [&](std::size_t i) {
      if (i == 0 && !at_end_) status[i] = take_some(reader);
      if (i == 1 && !at_end_) reader.read_ahead();
      while (status.at(i).ok()) {
        const std::size_t parcel = next++;
        if (parcel >= packed.size()) return;
        status.at(i) = packed[parcel]->deliver();
      }
    };
    if (options_.in_parallel && !packed.empty()) {
      options_.in_parallel(status.size(), task);
    } else {
      task(0);
    }
    for (Status& one : status)
      ONCELOG_TRY(std::move(one));
    packed = targets_;
    std::erase_if(packed, [](JournalTarget* target) { return !target->pack(); });
  }
  return {};
}

/// What was written to files that are held is synced here, or by the caller.
Status Replaying::sync_or_leave() {
  const bool leave = std::all_of(targets_.begin(), targets_.end(), [](const JournalTarget* target) {
    return target->is_repeatable();
  });
  for (JournalTarget* target : targets_) {
    for (std::shared_ptr<File>& file : target->take_unsynced())
      out_.unsynced.push_back(std::move(file));
  }
  if (leave) return {};
  for (const std::shared_ptr<File>& file : std::exchange(out_.unsynced, {}))
    ONCELOG_TRY(file->sync());
  return {};
}

Status Replaying::replay(JournalNumber number) {
  const std::string path = journal_path(root_, number);
  Result<std::shared_ptr<File>> file = files_.open(path, OpenMode::kReadDirect);
  if (!file.ok()) return file.error().code == ErrorCode::kNotFound ? Status{} : file.status();
  // What a killed process has written last may be in the page cache only. A void entry that a power
  // cut takes away after this would have been believed here and not by the next replay.
  const bool in_use = options_.sequence_end != std::numeric_limits<std::uint64_t>::max();
  if (!in_use) ONCELOG_TRY((*file)->sync());
  ONCELOG_TRY_ASSIGN(
      JournalReader reader,
      JournalReader::open(std::move(file).value(), options_.sequence_end, options_.from));
  out_.found = true;
  out_.journals.push_back(number);
  at_end_ = false;
  if (!reader.header().is_plain) {
    ONCELOG_TRY(find_voids(reader));
    reader.rewind();
  }
  if (Status applied = apply(reader); !applied.ok()) {
    Error why = std::move(applied).error();
    if (why.path.empty()) why.path = path;
    return why;
  }
  out_.bytes_read += reader.bytes_read();
  if (reader.lost_frames() > 0) {
    out_.notes.push_back(journal_file_name(number) + ": " + std::to_string(reader.lost_frames()) +
                         " frames are corrupt: logs may have lost acknowledged batches");
  }
  return {};
}

Result<JournalReplay> Replaying::finish() {
  for (JournalTarget* target : targets_) {
    ONCELOG_TRY(target->finish());
    out_.bytes_written += target->bytes_written();
    out_.logs.push_back(target->result());
  }
  ONCELOG_TRY(sync_or_leave());
  return std::move(out_);
}

}  // namespace

Result<JournalReplay> replay_journal(
    FileSystem& files, const std::string& root,
    const std::function<RootFacts(const TopicPartition&)>& facts_of,
    const JournalReplayOptions& options) {
  std::vector<JournalNumber> numbers{options.journal.value_or(0)};
  if (!options.journal) {
    ONCELOG_TRY_ASSIGN(numbers, list_journals(files, root));
  }
  Replaying replaying(files, root, facts_of, options);
  for (const JournalNumber number : numbers)
    ONCELOG_TRY(replaying.replay(number));
  return replaying.finish();
}

}  // namespace oncelog
