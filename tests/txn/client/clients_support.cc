// The machine of the clients' tests.
#include "tests/txn/client/clients_support.h"

#include <utility>

#include <gtest/gtest.h>

#include "txn/store/store_core.h"

namespace oncelog::testing {

ClientMachine::ClientMachine(std::shared_ptr<SimDisk> disk) : machine_(std::move(disk)) {
  open_offsets();
}

void ClientMachine::open_offsets() {
  const auto opened =
      OffsetStore::open(store(), {.partitions = Machine::options().offsets_partitions});
  ASSERT_TRUE(opened.ok()) << to_string(opened.error());
  offsets_ = *opened;
}

void ClientMachine::kill_and_reopen() {
  offsets_.reset();
  machine_.kill_and_reopen();
  open_offsets();
}

std::shared_ptr<Store> ClientMachine::store() {
  return {&machine_.sim().store(), [](Store*) {}};
}

Backend ClientMachine::backend() {
  return {store(), {&machine_.coordinator(), [](TransactionCoordinator*) {}}, offsets_};
}

std::unique_ptr<Log> ClientMachine::log_of(const std::string& group) {
  const std::shared_ptr<StoreCore>& core = StoreCore::of(machine_.sim().store());
  return std::make_unique<Log>(core->find(*offsets_->log_of(group)).open, core);
}

Offset committed_offset(OffsetStore& offsets, const std::string& group,
                        const TopicPartition& partition) {
  const auto found = offsets.offsets(group);
  EXPECT_TRUE(found.ok()) << to_string(found.error());
  if (!found.ok()) return kNoOffset;
  for (const GroupOffset& offset : *found) {
    if (offset.partition == partition) return offset.offset;
  }
  return kNoOffset;
}

std::string value_text(const OptionalBytes& bytes) {
  if (!bytes) return "null";
  return {reinterpret_cast<const char*>(bytes->data()), bytes->size()};
}

}  // namespace oncelog::testing
