// A store with the log near-0 in the data directory /a and far-0 in /b, each with two records.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

inline const TopicPartition kNearLog{"near", 0};
inline const TopicPartition kFarLog{"far", 0};

/// Opens the log if necessary; -1 if that fails.
inline Offset log_end_of(SimMachine& machine, const TopicPartition& name) {
  Result<std::shared_ptr<Log>> log = machine.store().find_log(name);
  if (!log.ok()) log = machine.store().open_log(name, {});
  return log.ok() ? (*log)->offsets().log_end : -1;
}

inline bool lists_log(SimMachine& machine, const TopicPartition& name) {
  return std::ranges::count(machine.store().logs(), name, &LogSummary::name) > 0;
}

class TwoDirectories : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(machine_.start({"/a", "/b"}));
    for (const TopicPartition& name : {kNearLog, kFarLog}) {
      ASSERT_EQ(log_end_of(machine_, name), 0);
      append_to(name);
      append_to(name);
    }
    ASSERT_EQ((*store().find_log(kFarLog))->directory(), "/b/far-0");
  }
  Store& store() { return machine_.store(); }
  void append_to(const TopicPartition& name) {
    must_append(**store().find_log(name), make_batch({}));
  }
  void fail_always(FaultPoint on, const std::string& file, int sys_errno = EIO) {
    ASSERT_OK(machine_.faults().add({.on = on, .file = file, .times = -1, .sys_errno = sys_errno}));
  }
  /// Stops the store and leaves an empty mount point.
  void unmount(const std::string& path) {
    machine_.kill();
    machine_.rename(path, path + ".disk");
    ASSERT_OK(machine_.io().files().make_directory(path));
  }
  void mount(const std::string& path) {
    machine_.kill();
    ASSERT_OK(machine_.io().files().remove_directory(path));  // fails if the store wrote there
    machine_.rename(path + ".disk", path);
  }

  SimMachine machine_;
};

}  // namespace oncelog::testing
