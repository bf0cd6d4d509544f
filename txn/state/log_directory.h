// Where a log lies. A move changes it while other threads use it.
//
// THREADS  `path` from any thread; all else the shard's driver.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "txn/datadir/data_dir.h"

namespace oncelog {

class LogDirectory {
 public:
  explicit LogDirectory(std::string path) { change(std::move(path)); }
  LogDirectory(const LogDirectory&) = delete;
  LogDirectory& operator=(const LogDirectory&) = delete;
  ~LogDirectory() = default;

  /// The string stays as long as this object, also when the log has moved on.
  const std::string& path() const { return *now_.load(std::memory_order_acquire); }
  void change(std::string path) {
    paths_.push_back(std::make_unique<const std::string>(std::move(path)));
    now_.store(paths_.back().get(), std::memory_order_release);
  }

  /// A place that the log may have got when it is loaded anew.
  struct Next {
    DataDir* root = nullptr;
    std::string path;
    bool is_taken = false;  ///< set by the executor, before it answers
  };
  std::shared_ptr<Next> next;

 private:
  std::vector<std::unique_ptr<const std::string>> paths_;
  std::atomic<const std::string*> now_{nullptr};
};

}  // namespace oncelog
