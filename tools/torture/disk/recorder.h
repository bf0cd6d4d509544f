// The two disks of the disk server: the live disk, whose writes and flushes are recorded, and the
// state, which is the live disk after a power loss.
//
// The state is recorded too, so that power can be lost again during a recovery on it.
//
// THREADS  any thread; one lock for all.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"
#include "tools/torture/disk/block_log.h"
#include "tools/torture/disk/power_loss.h"
#include "tools/torture/disk/served_disks.h"
#include "tools/torture/disk/sparse_disk.h"

namespace oncelog::torture::disk {

inline constexpr std::size_t kRecordedBytesMax = std::size_t{1} << 30U;

/// A block log without the data of its writes.
struct LogOutline {
  struct Entry {
    BlockLog::Entry::Kind kind = BlockLog::Entry::Kind::kFlush;
    std::uint32_t bytes = 0;  ///< of a write
    std::vector<std::byte> mark;

    static auto fields(auto& self) { return std::tie(self.kind, self.bytes, self.mark); }
  };
  std::vector<Entry> entries;
};

class Recorder final : public ServedDisks {
 public:
  /// Empties both disks and stops recording. Sectors are written atomically.
  void reset(std::uint64_t size_bytes, std::size_t sector_bytes);
  /// From now on the live disk is recorded, over what it holds now.
  /// If `output` has grown, its size is marked before the next write or flush, and at `stop`.
  /// Such a recording ends by itself once it has `kRecordedBytesMax` of writes.
  void record(UniqueFd output = {});
  /// What is written to the live disk from now on is in no crash state.
  void stop();

  std::uint64_t size_bytes() const override;
  std::size_t read(Which which, std::uint64_t offset, std::span<std::byte> into) override;
  std::size_t write(Which which, std::uint64_t offset, std::span<const std::byte> from) override;
  void flush(Which which) override;
  /// Logs a mark after all completed requests and before all later ones.
  void mark(Which which, std::span<const std::byte> bytes);

  /// Sets the state to the live disk after the power loss, and clears the state's log.
  void crash(const PowerLoss& loss);
  /// The same, and the state is written to an empty file, to be used without being recorded.
  Status crash_into(const PowerLoss& loss, int file);
  /// Applies a power loss to the state's own log, and clears that log.
  void crash_again(const PowerLoss& loss);
  /// Undoes the last `crash_again`, and applies this power loss instead.
  void redo_crash_again(const PowerLoss& loss);

  std::size_t log_size(Which which) const;
  /// At most `count` entries from `from` on.
  LogOutline outline(Which which, std::size_t from, std::size_t count) const;

  /// Saves the recording of the live disk with a description; see log_file.h.
  Status save(const std::string& path, const std::string& note) const;
  /// Returns the note. The recording is stopped.
  Result<std::string> load(const std::string& path);

 private:
  void apply(const BlockLog& log, const PowerLossPlan::Piece& piece, SparseDisk& disk) const;
  void mark_output();
  void roll_to(std::size_t durable);
  void cut_state(const PowerLoss& loss);
  const BlockLog& log_of(Which which) const { return which == Which::kLive ? log_ : state_log_; }

  mutable std::mutex mutex_;
  bool recording_ = false;
  UniqueFd output_;
  std::size_t output_bytes_ = 0;
  std::size_t recorded_bytes_ = 0;
  std::size_t sector_bytes_ = kSectorBytesMin;
  SparseDisk live_;
  SparseDisk base_;    // the live disk as the recording began
  BlockLog log_;       // since then
  SparseDisk rolled_;  // base_ with the writes of log_ before rolled_end_
  std::size_t rolled_end_ = 0;
  SparseDisk loss_;   // over rolled_: the later pieces that survived
  SparseDisk state_;  // over loss_: what was written to the state since
  BlockLog state_log_;
  SparseDisk cut_before_;  // loss_ and state_log_ before the last crash_again
  BlockLog log_before_;
};

}  // namespace oncelog::torture::disk
