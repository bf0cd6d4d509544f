// Holds back the final files of logs that close together until all are ready, to form one batch.
//
// Each log keeps a reference to the group until it is ready or has failed.
//
// A store that closes first syncs the journaled batches of all logs with one syncfs, and then
// replaces the derived files of up to 1,024 logs at a time.
//
// THREADS  the shard's driver.
#pragma once

#include <functional>
#include <utility>
#include <vector>

namespace oncelog {

class CloseGroup {
 public:
  CloseGroup() = default;
  CloseGroup(const CloseGroup&) = delete;
  CloseGroup& operator=(const CloseGroup&) = delete;
  ~CloseGroup() {
    for (const std::function<void()>& resume : ready_)
      resume();
  }

  void when_all_ready(std::function<void()> resume) { ready_.push_back(std::move(resume)); }

 private:
  std::vector<std::function<void()>> ready_;
};

}  // namespace oncelog
