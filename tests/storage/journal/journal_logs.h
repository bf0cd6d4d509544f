// A few logs that commit through one journal, on a simulated disk: the least that can stand in for
// the engine, so that the journal is tested without it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/sim.h"

#include "recovery/journal/journal_replay.h"
#include "storage/journal/journal_writer.h"

namespace oncelog::test {

inline constexpr const char* kJournalRoot = "data";

/// One log with one segment. Its writes and syncs block, and happen when the journal asks for them.
class JournalledLog final : public JournalClient {
 public:
  JournalledLog(SimIo& io, JournalWriter& journal, std::int32_t partition,
                std::function<void()> want_round);

  /// Queues a batch of about `bytes` bytes with the next offset.
  void append(std::size_t bytes, std::uint64_t tag);
  /// The last `count` batches go: synced, made void, cut. `done` hears of it.
  void cut(std::size_t count, std::function<void(Status)> done);
  /// The size of the log without its last `count` batches.
  std::size_t end_without(std::size_t count) const;

  void take_turn();
  void on_frame_durable(const LogMark& end) override;
  void on_frame_failed(const LogMark& end) override;
  void on_frame_lost(const Error& cause) override;
  void write_tail() override;
  void sync_file() override;
  bool sync_written() override { return false; }
  void on_shared_sync_begun() override {}
  void on_shared_sync_done() override {}
  bool is_syncing() const override { return false; }
  bool is_durable(const LogMark& end) const override {
    return static_cast<std::size_t>(end.bytes) <= acknowledged_;
  }
  bool has_failed() const override { return false; }

  /// All bytes appended, and how many of them are acknowledged.
  const std::vector<std::byte>& bytes() const { return bytes_; }
  std::size_t acknowledged() const { return acknowledged_; }
  std::size_t shared_groups() const { return shared_groups_; }
  std::string path() const;
  JournalLog& journal_log() { return log_; }
  /// Everything is acknowledged, and no frame is waited for.
  bool is_quiet() const { return acknowledged_ == bytes_.size() && frames_.empty(); }
  static JournalLogName name_of(std::int32_t partition);

 private:
  struct Batch {
    std::size_t begin;
    std::size_t end;
    std::uint32_t crc;
  };

  void stage();
  void end_frame(const LogMark& end);

  JournalWriter& journal_;
  JournalLog& log_;
  std::function<void()> want_round_;
  std::shared_ptr<File> file_;
  std::vector<std::byte> bytes_;
  std::vector<Batch> batches_;
  std::size_t staged_ = 0;    // bytes in frames or in the file
  std::size_t released_ = 0;  // bytes that may be written to the file
  std::size_t written_ = 0;   // bytes in the file
  std::size_t acknowledged_ = 0;
  std::size_t shared_groups_ = 0;
  std::deque<std::uint64_t> frames_;        // of this log's entries that are not yet durable
  std::optional<std::size_t> sync_wanted_;  // once `released_` reaches this
};

/// The logs, their journal and the shard that drives them.
class JournalledLogs {
 public:
  /// `disk` may hold what an earlier process left; then the logs are those of a new one.
  JournalledLogs(std::shared_ptr<SimDisk> disk, std::uint64_t seed, std::size_t logs,
                 std::int64_t journal_bytes = 64 << 10);
  JournalledLogs(const JournalledLogs&) = delete;
  JournalledLogs& operator=(const JournalledLogs&) = delete;
  ~JournalledLogs();

  /// One round of the shard. False when there was nothing to do.
  bool step();
  void settle();
  /// Hands what has come together to the queue, without waiting for any of it.
  void end_round();

  /// The journal's share of the disk, from its next look at the free space.
  void limit_disk(std::int64_t bytes) { disk_bytes_ = bytes; }

  SimIo& io() { return *io_; }
  SimDisk& disk() { return *disk_; }
  JournalWriter& journal() { return *journal_; }
  JournalledLog& log(std::size_t i) { return *logs_[i]; }
  std::size_t size() const { return logs_.size(); }

 private:
  std::shared_ptr<SimDisk> disk_;
  std::shared_ptr<SimIo> io_;
  std::unique_ptr<IoQueue> queue_;
  std::uint64_t next_token_ = 1;
  std::map<std::uint64_t, std::function<void(IoCompletion&&)>> in_flight_;
  std::deque<std::function<void()>> messages_;
  bool wants_round_ = false;
  std::int64_t disk_bytes_ = INT64_MAX;
  DeviceCostMeter meter_;
  std::unique_ptr<JournalWriter> journal_;
  std::vector<std::unique_ptr<JournalledLog>> logs_;
};

/// What the file of log `partition` holds.
std::vector<std::byte> log_bytes(const SimDisk& disk, std::int32_t partition);
/// Replays what is on the disk as another process would, and removes the journal.
Result<JournalReplay> replay_on(const std::shared_ptr<SimDisk>& disk,
                                const CheckpointedState& facts = {});

}  // namespace oncelog::test
