// Writes __consumer_offsets and __transaction_state through their coordinators, and checks the
// state that those load.
#include <string>
#include <utility>

#include "tools/torture/corruption/steps.h"

namespace oncelog::torture::corruption {
namespace {

constexpr const char* kGroup = "g";
constexpr std::uint64_t kGroupPartitions = 12;
constexpr std::uint64_t kTransactionalIds = 5;

/// The internal topics are the last two logs.
std::size_t offsets_log(const World& world) {
  return world.known.logs.size() - 2;
}

std::size_t transactions_log(const World& world) {
  return world.known.logs.size() - 1;
}

/// A call of a coordinator can fail because of either topic.
bool coordinator_call(World& world, std::string_view call, const Status& status) {
  const bool blames_offsets = world.session.logs[offsets_log(world)].may_alarm;
  const std::size_t log = blames_offsets ? offsets_log(world) : transactions_log(world);
  if (world.succeeded(log, call, status)) return true;
  world.session.needs_restart = true;
  return false;
}

std::set<Offset>& values_of(World& world, const GroupOffset& offset) {
  return world.known.group_offsets.try_emplace(offset.partition.partition, std::set{kNoOffset})
      .first->second;
}

void commit_offset(World& world, const GroupOffset& offset) {
  values_of(world, offset).insert(offset.offset);
  if (coordinator_call(world, "commit", world.session.backend.offsets->commit(kGroup, {offset})))
    values_of(world, offset) = {offset.offset};
}

void remove_offset(World& world, const GroupOffset& offset) {
  if (!values_of(world, offset).insert(kNoOffset).second) return;
  const Status removed = world.session.backend.offsets->remove(kGroup, {offset.partition});
  if (coordinator_call(world, "remove", removed)) values_of(world, offset) = {kNoOffset};
}

void check_identity(World& world, const std::string& id, const ProducerIdentity& found) {
  const ProducerIdentity known = world.known.transactional_ids.try_emplace(id, found).first->second;
  world.expect(found.id == known.id && found.epoch >= known.epoch, Invariant::kAcknowledgedLost,
               transactions_log(world),
               id + " has producer id " + std::to_string(found.id) + " and epoch " +
                   std::to_string(found.epoch) + " after " + std::to_string(known.id) + " and " +
                   std::to_string(known.epoch));
}

void commit_in_transaction(World& world, const GroupOffset& offset, sim::Random& random) {
  TransactionCoordinator& coordinator = *world.session.backend.coordinator;
  OffsetStore& offsets = *world.session.backend.offsets;
  const std::string id = "id-" + std::to_string(random.below(kTransactionalIds));
  const Result<ProducerIdentity> identity = coordinator.init_producer({id, 900'000});
  if (!coordinator_call(world, "init_producer", identity.status())) return;
  check_identity(world, id, *identity);
  world.known.transactional_ids[id] = *identity;
  const TransactionalProducer producer{id, *identity};
  if (!coordinator_call(world, "add_offsets", coordinator.add_offsets(producer, kGroup).status()))
    return;
  const Result<VerificationToken> guard = offsets.start_verification(kGroup, *identity);
  if (!coordinator_call(world, "start_verification", guard.status()) ||
      !coordinator_call(world, "commit", offsets.commit(kGroup, {offset}, {*identity, *guard})))
    return;
  const bool commits = random.percent(55);
  if (commits) values_of(world, offset).insert(offset.offset);
  if (coordinator_call(world, "end", coordinator.end(producer, {commits, true}).status()) &&
      commits)
    values_of(world, offset) = {offset.offset};
}

void check_group_offsets(World& world) {
  const auto found = world.session.backend.offsets->offsets(kGroup);
  if (!coordinator_call(world, "offsets", found.status())) return;
  for (const auto& [partition, allowed] : world.known.group_offsets) {
    Offset value = kNoOffset;
    for (const GroupOffset& offset : *found) {
      if (offset.partition.partition == partition) value = offset.offset;
    }
    world.expect(allowed.contains(value), Invariant::kAcknowledgedLost, offsets_log(world),
                 "the group has offset " + std::to_string(value) + " for partition " +
                     std::to_string(partition) + ", not " + std::to_string(*allowed.rbegin()));
  }
}

}  // namespace

bool open_coordinators(World& world) {
  Backend& backend = world.session.backend;
  const auto config = stored_config(world.known.logs.back().options);
  const auto offsets = OffsetStore::open(backend.store, {.partitions = 1, .log_config = config});
  if (!coordinator_call(world, "OffsetStore::open", offsets.status())) return false;
  backend.offsets = *offsets;
  const auto coordinator = TransactionCoordinator::open(
      backend.store, {.partitions = 1, .offsets_partitions = 1, .log_config = config});
  if (!coordinator_call(world, "TransactionCoordinator::open", coordinator.status())) return false;
  backend.coordinator = *coordinator;
  return true;
}

void write_internal_topics(World& world, sim::Random& random) {
  for (std::uint64_t left = 1 + random.below(4); left > 0; --left) {
    if (!world.is_running() || world.session.needs_restart) return;
    const GroupOffset offset{{"t", static_cast<std::int32_t>(random.below(kGroupPartitions))},
                             ++world.known.last_number};
    values_of(world, offset);
    const std::uint64_t choice = random.below(10);
    if (choice < 3) {
      commit_offset(world, offset);
    } else if (choice < 5) {
      remove_offset(world, offset);
    } else {
      commit_in_transaction(world, offset, random);
    }
  }
}

void check_coordinators(World& world) {
  check_group_offsets(world);
  for (const auto& [id, identity] : world.known.transactional_ids) {
    const Result<TransactionInfo> found = world.session.backend.coordinator->describe(id);
    if (!found.ok() && found.error().code == ErrorCode::kNotFound) {
      world.fail(Invariant::kAcknowledgedLost, transactions_log(world), id + " is unknown");
    } else if (coordinator_call(world, "describe", found.status())) {
      check_identity(world, id, found->identity);
    }
  }
}

}  // namespace oncelog::torture::corruption
