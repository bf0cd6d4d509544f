// The machine of the coordinator's tests with an offset store, and what clients need of it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/backend.h"

#include "tests/txn/coordinator/coordinator_support.h"

namespace oncelog::testing {

using Values = std::vector<std::string>;
inline const TopicPartition kA{"a", 0};
inline const TopicPartition kB{"b", 0};
inline const TopicPartition kOrders0{"orders", 0};
inline const TopicPartition kOrders1{"orders", 1};

class ClientMachine {
 public:
  explicit ClientMachine(std::shared_ptr<SimDisk> disk = nullptr);

  /// The process dies, and everything is opened again.
  void kill_and_reopen();
  void open_offsets();
  Machine& machine() { return machine_; }
  OffsetStore& offsets() { return *offsets_; }
  /// What is open now. It does not keep the machine.
  Backend backend();
  std::shared_ptr<Store> store();
  /// The log that holds a group's offsets.
  std::unique_ptr<Log> log_of(const std::string& group);

 private:
  Machine machine_;
  std::shared_ptr<OffsetStore> offsets_;
};

/// The offset committed for the partition, -1 when there is none.
Offset committed_offset(OffsetStore& offsets, const std::string& group,
                        const TopicPartition& partition);
std::string value_text(const OptionalBytes& bytes);

}  // namespace oncelog::testing
