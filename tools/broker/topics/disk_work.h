// Runs the blocking work of one request on the workers of each disk that it concerns.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/log.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/topics/data_directories.h"

namespace oncelog::tools::broker {

class DiskWork {
 public:
  void add(const Log& log, Loop::Task work) {
    work_[data_dir_of(log.directory())].push_back(std::move(work));
  }

  /// Calls `done` on `loop` after all the work: at once if there is none.
  void run(Loop& loop, const Loop::Task& done) && {
    if (work_.empty()) return done();
    const auto left = std::make_shared<std::size_t>(work_.size());
    for (auto& disk : work_) {
      loop.block_on(
          disk.first,
          [tasks = std::move(disk.second)] {
            for (const Loop::Task& task : tasks)
              task();
          },
          [left, done] {
            if (--*left == 0) done();
          });
    }
  }

 private:
  std::map<std::string, std::vector<Loop::Task>> work_;
};

}  // namespace oncelog::tools::broker
