// Transactions through `Producer` and through the coordinator, with other steps in between.
#include <string>
#include <utility>

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::int32_t kTimeoutMs = 900'000;

std::string transactional_id(std::size_t client) {
  return "client-" + std::to_string(client);
}

std::size_t draw_record_bytes(const StoreWorld& world, sim::Random& random) {
  constexpr std::size_t kDirectBytes = 270'000;  // never journaled
  if (!world.swarm.has_bulk) return 20 + random.below(99);
  return random.percent(40) ? kDirectBytes : draw_bulk_bytes(random);
}

/// A transaction may fail in many ways once one of its partitions was closed or deleted.
bool transactional_call(StoreWorld& world, std::string_view call, const Status& status) {
  return world.session.lost_partition ? world.attempted(call, status)
                                      : world.succeeded(call, status);
}

bool init_client(StoreWorld& world, std::size_t number, sim::Random& random) {
  Client& client = world.session.clients[number] = {};
  if (number == 0) {
    client.two_phase = world.known.outcomes.size() % 3 == 2;
    auto opened =
        Producer::open(world.session.backend, {.transactional_id = transactional_id(number),
                                               .transaction_timeout_ms = kTimeoutMs,
                                               .delivery_timeout_ms = 300,
                                               .defer_sync = random.percent(80),
                                               .two_phase = client.two_phase,
                                               .keep_prepared = false});
    if (!transactional_call(world, "Producer::open", opened.status())) return false;
    client.producer = std::move(opened).value();
    return true;
  }
  const auto identity =
      world.session.backend.coordinator->init_producer({transactional_id(number), kTimeoutMs});
  if (!transactional_call(world, "TransactionCoordinator::init_producer", identity.status()))
    return false;
  client.identity = {transactional_id(number), *identity, random.percent(75) ? 2 : 1};
  return true;
}

bool begin_transaction(StoreWorld& world, std::size_t number, sim::Random& random) {
  Client& client = world.session.clients[number];
  if (client.transaction != kNoTransaction) return true;
  if (!client.producer && !client.identity && !init_client(world, number, random)) return false;
  if (client.producer && !transactional_call(world, "Producer::begin", client.producer->begin()))
    return false;
  client.transaction = static_cast<TransactionId>(world.known.outcomes.size());
  world.known.outcomes.push_back(Outcome::kNotCommitted);
  world.known.may_have_open_transaction[number] = true;
  return true;
}

/// The `Producer` has flushed or ended its transaction, and sends none of its records again.
void settle_sends(StoreWorld& world) {
  for (NameModel& name : world.known.names) {
    for (Incarnation& log : name.candidates)
      log.settle_sends();
  }
}

bool send_record(StoreWorld& world, Client& client, std::size_t log, sim::Random& random) {
  const ModelRecord record =
      world.submit(log, random, draw_record_bytes(world, random), client.transaction);
  ++client.sequences[log];
  world.incarnation(log).begin_send(record.id);
  const Status sent =
      client.producer->send(name_of_log(log), {.key = key_of(record), .value = value_of(record)});
  if (!transactional_call(world, "Producer::send", sent)) return false;
  // With a journal, the batch may be only in memory until the producer syncs it.
  if (world.swarm.commit == CommitStrategy::kPerLog)
    world.incarnation(log).acknowledge(record.id, kNoOffset, false);
  // A direct group is then in its file, but not synced, when the transaction commits.
  for (int i = 0; world.swarm.has_bulk && i < 4 && world.is_running(); ++i)
    world.session.backend.store->poll(1'000'000);
  if (random.percent(85)) return true;
  if (!transactional_call(world, "Producer::flush", client.producer->flush())) return false;
  settle_sends(world);
  world.incarnation(log).acknowledge(record.id, kNoOffset, true);
  return true;
}

bool append_record(StoreWorld& world, Client& client, std::size_t log, sim::Random& random) {
  TransactionCoordinator& coordinator = *world.session.backend.coordinator;
  const TransactionalProducer& producer = *client.identity;
  const TopicPartition name = name_of_log(log);
  if (producer.transaction_version == 1 &&
      !transactional_call(world, "TransactionCoordinator::add_partitions",
                          coordinator.add_partitions(producer, {name})))
    return false;
  const Sequence sequence = client.sequences[log]++;
  const auto guard = coordinator.begin_write(producer, name, sequence);
  if (!transactional_call(world, "TransactionCoordinator::begin_write", guard.status()))
    return false;
  const ModelRecord record =
      world.submit(log, random, draw_record_bytes(world, random), client.transaction);
  const auto result = world.session.logs[log]->append(
      batch_of(record, {producer.identity, sequence, true}, world.machine.clock().wall_ms()),
      {.durability = Durability::kDurable, .guard = *guard});
  if (!transactional_call(world, "Log::append", result.status())) return false;
  // The client restarts its sequence for a deletion, which may fail and leave the earlier batches.
  if (result->duplicate && world.session.lost_partition) return false;
  world.incarnation(log).acknowledge(record.id, result->first_offset, result->durable);
  return true;
}

bool commit_group_offset(StoreWorld& world, const TransactionalProducer& producer,
                         const GroupOffset& offset) {
  const Backend& backend = world.session.backend;
  // Adding the partition first waits until the previous transaction has its markers.
  if (!transactional_call(world, "TransactionCoordinator::add_offsets",
                          backend.coordinator->add_offsets(producer, kGroup).status()))
    return false;
  const auto guard =
      backend.offsets->start_verification(kGroup, producer.identity, producer.transaction_version);
  return transactional_call(world, "OffsetStore::start_verification", guard.status()) &&
         transactional_call(world, "OffsetStore::commit",
                            backend.offsets->commit(kGroup, {offset}, {producer.identity, *guard}));
}

bool send_group_offset(StoreWorld& world, Client& client, std::size_t index) {
  const GroupOffset offset = submit_group_offset(world, index, client.transaction);
  const bool sent = client.producer
                        ? transactional_call(world, "Producer::send_offsets",
                                             client.producer->send_offsets(kGroup, {offset}))
                        : commit_group_offset(world, *client.identity, offset);
  world.known.group_offsets[index].back().acknowledged = sent;
  return sent;
}

void write_transaction(StoreWorld& world, Client& client, sim::Random& random) {
  bool wrote = false;
  for (std::size_t log = 0; log < world.swarm.transactional_logs; ++log) {
    if (client.must_abort || world.session.logs[log] == nullptr || random.percent(15)) continue;
    client.must_abort =
        !(client.producer ? send_record : append_record)(world, client, log, random);
    wrote = true;
  }
  if (client.must_abort || (wrote && random.percent(65))) return;
  client.must_abort = !send_group_offset(world, client, random.below(kGroupOffsets));
}

bool end_by_coordinator(StoreWorld& world, Client& client, const EndTransaction& how) {
  const auto ended = world.session.backend.coordinator->end(*client.identity, how);
  if (!transactional_call(world, "TransactionCoordinator::end", ended.status())) return false;
  if (ended->next != client.identity->identity) client.sequences.clear();
  client.identity->identity = ended->next;
  return true;
}

bool commit_by_producer(StoreWorld& world, Client& client) {
  if (!client.two_phase)
    return transactional_call(world, "Producer::commit", client.producer->commit());
  const Result<PreparedToken> token = client.producer->prepare();
  return transactional_call(world, "Producer::prepare", token.status()) &&
         transactional_call(world, "Producer::complete", client.producer->complete(*token));
}

void end_transaction(StoreWorld& world, Client& client, sim::Random& random) {
  const bool commit = !client.must_abort && random.percent(75);
  const TransactionId transaction = std::exchange(client.transaction, kNoTransaction);
  world.trace("  transaction " + std::to_string(transaction) + (commit ? " commits" : " aborts"));
  if (commit) world.known.outcomes[transaction] = Outcome::kInDoubt;
  bool ended = false;
  if (client.producer) {
    ended = commit ? commit_by_producer(world, client)
                   : transactional_call(world, "Producer::abort", client.producer->abort());
    client.sequences.clear();
    settle_sends(world);
  } else {
    ended = end_by_coordinator(world, client, {commit, random.percent(60)});
  }
  if (ended && commit) world.known.outcomes[transaction] = Outcome::kCommitted;
  if (!ended || client.must_abort) client = {};
}

void expire_transactions(StoreWorld& world) {
  world.machine.clock().advance_ms(kTimeoutMs + 1000);
  world.session.clients = {};
  TransactionCoordinator& coordinator = *world.session.backend.coordinator;
  world.succeeded("TransactionCoordinator::abort_timed_out",
                  coordinator.abort_timed_out().status());
  world.succeeded("TransactionCoordinator::expire_idle", coordinator.expire_idle().status());
}

}  // namespace

void run_transaction(StoreWorld& world, sim::Random& random) {
  if (world.session.backend.coordinator == nullptr) return;
  const std::size_t number = random.below(kClients);
  Client& client = world.session.clients[number];
  if (!begin_transaction(world, number, random)) return;
  write_transaction(world, client, random);
  if (random.percent(40) && world.is_running()) {
    const StepKind kind =
        one_of(random, {StepKind::kDelete, StepKind::kDelete, StepKind::kMove, StepKind::kBackup,
                        StepKind::kSetOptions, StepKind::kReopenLog});
    if (world.swarm.weights[static_cast<std::size_t>(kind)] > 0)
      perform(world, {kind, random.next()});
  }
  if (random.percent(20) || !world.is_running()) return;
  end_transaction(world, client, random);
  if (random.percent(30)) init_client(world, number, random);  // syncs the completion record
}

void end_transactions(StoreWorld& world, sim::Random& random) {
  const std::shared_ptr<TransactionCoordinator> coordinator = world.session.backend.coordinator;
  if (coordinator == nullptr) return;
  const std::uint64_t choice = random.below(3);
  // An id that expires while one of its logs is closed leaves a hanging transaction.
  if (choice == 0 && !world.is_disturbed() && !world.session.lost_partition)
    return expire_transactions(world);
  if (choice == 1) {
    world.session.clients = {};
    world.succeeded("TransactionCoordinator::close", coordinator->close());
    world.session.backend.coordinator = nullptr;
    return open_coordinator(world);
  }
  const std::size_t number = random.below(kClients);
  world.session.clients[number] = {};
  world.attempted("TransactionCoordinator::force_abort",
                  coordinator->force_abort(transactional_id(number)));
}

void open_coordinator(StoreWorld& world) {
  Backend& backend = world.session.backend;
  if (backend.offsets == nullptr) {
    const auto offsets = OffsetStore::open(backend.store, {.partitions = 1});
    if (!world.succeeded("OffsetStore::open", offsets.status())) return;
    backend.offsets = *offsets;
  }
  const auto coordinator = TransactionCoordinator::open(
      backend.store, {.partitions = 1, .offsets_partitions = 1, .id_expiration_ms = kTimeoutMs});
  if (world.succeeded("TransactionCoordinator::open", coordinator.status()))
    backend.coordinator = *coordinator;
}

bool resolve_transactions(StoreWorld& world) {
  if (world.session.backend.coordinator == nullptr) return false;
  for (std::size_t number = 0; number < kClients; ++number) {
    if (!world.known.may_have_open_transaction[number]) continue;
    const auto identity =
        world.session.backend.coordinator->init_producer({transactional_id(number), kTimeoutMs});
    if (world.succeeded("TransactionCoordinator::init_producer", identity.status()) &&
        !world.is_disturbed())
      world.known.may_have_open_transaction[number] = false;
  }
  return !world.is_disturbed();
}

}  // namespace oncelog::torture::store_level
