// Space kept for what has to work on a full disk: a written file of each data directory that is
// given back a piece at a time.
//
//   usable   appends are taken
//   full     something found no space: pieces go to markers, checkpoints and derived files, and
//            other appends are refused at once
//   usable   again, when the whole reserve is held again with some space beside it. Whether
//            there is space is asked by taking it: a quota is not in what a file system
//            says of itself.
//
// The file may be deleted while the store is closed. What a crash on a full disk left of it serves
// the next opening, which begins full when the rest cannot be taken.
// THREADS  any thread. `open`, `give` and `take` block.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

inline constexpr std::string_view kReserveFile = "oncelog.reserve";

class Reserve {
 public:
  /// Who asks. The last quarter is for the files of the data directory itself: without them nothing
  /// could be deleted any more.
  enum class Use : std::uint8_t { kLog, kDirectory };

  Reserve(FileSystem& files, std::string directory);

  /// Looks at what an earlier process has left. Without a call there is nothing to give.
  Status open();
  /// Somebody calls `take` by the clock until `bytes` are held. Only then the directory is ever
  /// said to be full; else each append finds out for itself.
  Status watch(std::int64_t bytes);

  /// Does `work`, and again each time that it finds the disk full and a piece can be given for it.
  template <class Work>
  auto run(Use use, const Work& work) {
    auto result = work();
    while (!result.ok() && result.error().code == ErrorCode::kDiskFull && give(use))
      result = work();
    return result;
  }
  /// The disk is full. Whether a piece was given back.
  bool give(Use use);
  /// Takes a piece if there is space for all that is missing and some more.
  Status take();

  bool is_full() const { return is_full_.load(std::memory_order_relaxed); }
  /// Something found no space.
  void set_full() {
    if (is_watched_ && !is_full_.exchange(true)) ++times_full_;
  }
  /// Reveals a full period that began and ended between two calls of `is_full`.
  std::uint64_t times_full() const { return times_full_; }
  bool is_whole() const { return held_ >= wanted_; }
  /// The directory had one, whole or not, when it was opened.
  bool was_there() const { return was_there_; }
  std::int64_t held_bytes() const { return held_; }

 private:
  Status write_piece(std::int64_t bytes);
  Result<bool> has_space() const;

  FileSystem& files_;
  const std::string directory_;
  const std::string path_;
  std::mutex mutex_;        // of the file
  bool was_there_ = false;  // when the store was opened
  std::atomic<std::int64_t> held_{0};
  std::atomic<std::int64_t> wanted_{0};
  std::atomic<bool> is_watched_{false};
  std::atomic<bool> is_full_{false};
  std::atomic<std::uint64_t> times_full_{0};
};

}  // namespace oncelog
