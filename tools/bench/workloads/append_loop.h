// Appends of one thread that keeps many in flight, as a server's event loop does.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "oncelog/store.h"

namespace oncelog::tools::bench {

/// Each answer is followed by the next append. The batches lie in memory that is used again, like
/// that of a network connection.
///
/// LIFETIME  borrows store and log. THREADS  the one that drives the store (Driver::kCaller).
class AppendLoop {
 public:
  /// `batch`: what a client sends, again and again.
  AppendLoop(Store& store, Log& log, const Buffer& batch, std::size_t in_flight);
  AppendLoop(const AppendLoop&) = delete;
  AppendLoop& operator=(const AppendLoop&) = delete;
  ~AppendLoop() = default;

  /// Appends answered per second. The first error ends it.
  Result<double> run(std::chrono::milliseconds time);

 private:
  void append_next();
  void on_answer(const Result<AppendResult>& result);

  Store& store_;
  Log& log_;
  const std::vector<std::byte> batch_;
  std::vector<std::vector<std::byte>> places_;
  std::vector<std::size_t> free_places_;
  std::size_t in_flight_ = 0;
  std::int64_t answered_ = 0;
  bool stopping_ = false;
  Status status_;
};

}  // namespace oncelog::tools::bench
