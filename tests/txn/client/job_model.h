// What the manual guarantees to a job that copies one topic: docs/guides/running-a-job.md#positions
// and docs/reference/configuration.md#settings-passed-at-startup. It uses nothing of the library.
//
// A position here is a lower bound: the real one may also be past markers and aborted records.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace oncelog::testing::job_model {

inline constexpr std::int64_t kDay = 86'400'000;
inline constexpr std::int64_t kWeek = 7 * kDay;

struct Input {
  std::int64_t offset = 0;
  std::int64_t time = 0;
  int outputs = 0;          // how often it must be in the output
  bool may_repeat = false;  // someone has moved a position back over it; otherwise that is once
};

struct Stored {
  // A commit may skip an unchanged start, which is then `kStartOrCommit`.
  enum Kind : std::uint8_t { kProvisional, kStart, kStartOrCommit, kCommit };
  std::int64_t offset = 0;
  Kind kind = kCommit;
  std::int64_t time = 0;
  std::size_t partitions = 0;  // that the topic had; 0 until a job has run from the offset
};

struct Retention {
  std::int64_t ms = -1;
  bool is_named = false;

  bool keeps_more_than(std::int64_t other) const { return other >= 0 && (ms < 0 || ms > other); }
};

struct Partition {
  Retention retention;
  std::vector<Input> inputs = {};  // the committed ones, including those that were deleted
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::optional<Stored> stored = {};

  /// The index of the next input for a consumer at `offset`.
  std::size_t next(std::int64_t offset) const {
    const auto found = std::ranges::lower_bound(inputs, offset, {}, &Input::offset);
    return static_cast<std::size_t>(found - inputs.begin());
  }
  bool is_consumed_below(std::int64_t offset) const {
    if (!stored || stored->kind == Stored::kProvisional) return false;
    // A start has consumed no input, but may follow markers and aborted records.
    return next(offset) <= next(stored->kind == Stored::kStart ? start : stored->offset);
  }
  void allow_repeats(std::int64_t from) {
    for (std::size_t i = next(from); i < inputs.size(); ++i)
      inputs[i].may_repeat = true;
  }
};

/// A consumer's position in one partition.
struct Cursor {
  std::int64_t offset = 0;
  const char* reason = "";      // why it started where it did
  std::int64_t start = offset;  // where it last sought or resumed
  std::int64_t base = offset;   // the group's offset, as the consumer last loaded or committed it
  std::int64_t returned_end = -1;
  bool is_sought = false;
  bool is_stale = false;  // another worker has committed since, or tried to
  std::int64_t opened = offset;

  /// Starts again at `position`.
  void move_to(std::int64_t position) {
    offset = start = position;
    returned_end = -1;
  }
};
using Cursors = std::vector<Cursor>;

/// A worker's table has one character for each input of a partition. Every third erases the key.
using Counts = std::map<std::string, std::string>;

inline void count_input(Counts& counts, std::size_t partition) {
  const std::string key = std::to_string(partition);
  counts[key] += 'x';
  if (counts[key].size() == 3) counts.erase(key);
}

struct Model {
  bool subscribes = false;
  bool starts_at_latest = false;
  bool fails_on_loss = false;
  std::int64_t now = 0;
  std::vector<Partition> partitions = {};
  std::optional<std::int64_t> last_listed = {};

  void open_store(std::size_t count, std::optional<std::int64_t> listed) {
    std::optional<Retention> most;
    for (const Partition& partition : partitions) {
      if (!most || partition.retention.keeps_more_than(most->ms)) most = partition.retention;
    }
    partitions.resize(std::max(count, partitions.size()), {most.value_or(Retention())});
    for (Partition& partition : partitions) {
      Retention& retention = partition.retention;
      if (listed &&
          (listed != last_listed || !retention.is_named || !retention.keeps_more_than(*listed)))
        retention = {*listed, true};
    }
    if (listed) last_listed = listed;
  }
  bool may_delete(const Partition& partition, const Input& input) const {
    return partition.retention.ms >= 0 && now - input.time >= partition.retention.ms;
  }
  bool may_expire(const Stored& stored) const {
    return stored.partitions == 0 && now - stored.time >= kWeek;
  }

  void store(Partition& partition, std::int64_t offset, Stored::Kind kind) const {
    const std::size_t count = partition.stored ? partition.stored->partitions : 0;
    partition.stored = {offset, kind, now, count > 0 ? count : partitions.size()};
  }
  bool shows_as_added(std::size_t index) const {
    return std::ranges::any_of(partitions, [index](const Partition& one) {
      return one.stored && one.stored->partitions > 0 && one.stored->partitions <= index;
    });
  }
  /// Gives a consumer the partitions that it lacks.
  void assign(Cursors& cursors) {
    const bool is_running = !cursors.empty();
    for (std::size_t index = cursors.size(); index < partitions.size(); ++index) {
      Partition& partition = partitions[index];
      const bool is_added = subscribes && (is_running || shows_as_added(index));
      if (partition.stored) {
        cursors.push_back({partition.stored->offset, "the stored offset"});
        continue;
      }
      cursors.push_back({starts_at_latest && !is_added ? partition.end : partition.start,
                         is_added ? "the start of an added partition" : "`reset`"});
      if (fails_on_loss || is_added) store(partition, cursors.back().offset, Stored::kProvisional);
    }
  }
  void begin_poll(Cursors& cursors) {
    if (subscribes) assign(cursors);
    for (std::size_t index = 0; index < cursors.size(); ++index) {
      std::optional<Stored>& stored = partitions[index].stored;
      if (!stored) continue;
      if (stored->kind == Stored::kProvisional)
        store(partitions[index], cursors[index].start, Stored::kStart);
      if (subscribes || stored->partitions == 0) stored->partitions = partitions.size();
    }
  }
  void end_empty_poll(Cursors& cursors) {
    bool advances = fails_on_loss;
    for (const Cursor& cursor : cursors)
      advances = advances && !cursor.is_stale && cursor.returned_end <= cursor.base;
    for (std::size_t index = 0; index < cursors.size(); ++index) {
      Partition& partition = partitions[index];
      cursors[index].offset = partition.end;
      if (advances && cursors[index].start <= partition.stored->offset &&
          partition.next(partition.stored->offset) == partition.inputs.size())
        partition.stored->offset = partition.end;
    }
  }
  /// Whether a commit after `begin_with` would repeat another worker's input.
  bool must_conflict(const Cursors& cursors) const {
    for (std::size_t index = 0; index < cursors.size(); ++index) {
      const Partition& partition = partitions[index];
      const Cursor& cursor = cursors[index];
      if (!cursor.is_stale || cursor.is_sought) continue;
      for (auto i = partition.next(cursor.base); i < partition.next(partition.stored->offset);
           ++i) {
        if (partition.inputs[i].outputs > 0 && !partition.inputs[i].may_repeat) return true;
      }
    }
    return false;
  }
  void commit(Partition& partition, Cursor& cursor, std::int64_t offset, bool may_skip) const {
    const std::optional<Stored>& stored = partition.stored;
    may_skip = may_skip && stored && !cursor.is_sought &&
               (stored->kind == Stored::kStart || stored->kind == Stored::kStartOrCommit) &&
               partition.next(stored->offset) == partition.next(offset);
    store(partition, offset, may_skip ? Stored::kStartOrCommit : Stored::kCommit);
    cursor.base = offset;
    cursor.is_stale = false;
  }
  /// `is_at_seek` is used where the manual allows both outcomes.
  static void rewind(const Partition& partition, Cursor& cursor, bool is_at_seek) {
    const std::optional<Stored>& stored = partition.stored;
    const bool seek_outranks = cursor.is_sought && stored && stored->kind != Stored::kCommit &&
                               (stored->kind != Stored::kStartOrCommit || is_at_seek);
    if (stored && !seek_outranks) {
      cursor = {.offset = stored->offset, .reason = "the stored offset", .opened = cursor.opened};
      return;
    }
    cursor.move_to(cursor.start);
    cursor.is_stale = false;
    if (stored) cursor.base = stored->offset;
  }
  /// A seek after the first poll. `shown` is used where the manual allows both outcomes.
  static void lower_start(Partition& partition, Cursor& cursor, std::int64_t shown) {
    std::optional<Stored>& stored = partition.stored;
    const std::int64_t lowest = std::max(cursor.start, cursor.opened);
    if (!stored || stored->kind == Stored::kCommit || lowest >= stored->offset) return;
    if (stored->kind == Stored::kStartOrCommit && shown >= stored->offset) return;
    cursor.base = stored->offset = lowest;
  }
};

}  // namespace oncelog::testing::job_model
