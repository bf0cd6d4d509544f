// Transactions through `Producer` and through the coordinator, with other steps in between.
#include <string>
#include <utility>
#include <vector>

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::int32_t kTimeoutMs = 900'000;

std::string transactional_id(std::size_t client) {
  return "client-" + std::to_string(client);
}

std::size_t draw_record_bytes(const Node& node, sim::Random& random) {
  constexpr std::size_t kDirectBytes = 270'000;  // never journaled
  if (node.swarm.favours_small_commits) {
    // A batch cannot join the frame if it waits for a roll, or exceeds its log's
    // unsynced_bytes_max.
    const bool is_large = node.swarm.large_segment_percent == 100 && random.percent(20);
    return (is_large ? 4200 : 20) + random.below(280);
  }
  if (!node.swarm.has_bulk) return 20 + random.below(99);
  return random.percent(40) ? kDirectBytes : draw_bulk_bytes(random);
}

void check_identity(Node& node, std::size_t number, const ProducerIdentity& found) {
  const ProducerIdentity known =
      std::exchange(node.known.identities[number], found).value_or(found);
  node.expect(found.id == known.id && found.epoch >= known.epoch, Invariant::kAcknowledgedLost,
              node.swarm.all_logs() - 1,
              transactional_id(number) + " has producer id " + std::to_string(found.id) +
                  " and epoch " + std::to_string(found.epoch) + " after " +
                  std::to_string(known.id) + " and " + std::to_string(known.epoch));
}

bool init_client(Node& node, std::size_t number, sim::Random& random) {
  Client& client = node.session.clients[number] = {};
  if (number == 0) {
    const bool is_small = node.swarm.favours_small_commits;
    client.two_phase = !is_small && node.known.outcomes.size() % 3 == 2;
    // Only a transaction of which nothing was sent can be committed in one message.
    const bool lingers = is_small || (node.known.outcomes.size() % 4 == 3) == node.swarm.has_bulk;
    // As in Kafka, a log refuses a batch that is larger than its segments.
    constexpr std::size_t kSmallestSegmentBytes = 400;
    const std::size_t full_bytes =
        node.swarm.has_bulk ? ProducerOptions().batch_bytes : kSmallestSegmentBytes;
    auto opened =
        Producer::open(node.session.backend, {.transactional_id = transactional_id(number),
                                              .transaction_timeout_ms = kTimeoutMs,
                                              .batch_bytes = lingers ? full_bytes : 1,
                                              .delivery_timeout_ms = 300,
                                              .defer_sync = is_small || random.percent(80),
                                              .two_phase = client.two_phase,
                                              .keep_prepared = false});
    if (!transactional_call(node, "Producer::open", opened.status())) return false;
    client.producer = std::move(opened).value();
    if (node.swarm.runs_job && !open_table(node, client)) client = {};
    return client.producer != nullptr;
  }
  const auto identity =
      node.session.backend.coordinator->init_producer({transactional_id(number), kTimeoutMs});
  if (!transactional_call(node, "TransactionCoordinator::init_producer", identity.status()))
    return false;
  check_identity(node, number, *identity);
  client.identity = {transactional_id(number), *identity, random.percent(75) ? 2 : 1};
  return true;
}

bool begin_transaction(Node& node, std::size_t number, sim::Random& random) {
  Client& client = node.session.clients[number];
  if (client.transaction != kNoTransaction) return true;
  if (!client.producer && !client.identity && !init_client(node, number, random)) return false;
  if (client.producer && !transactional_call(node, "Producer::begin", client.producer->begin()))
    return false;
  client.transaction = static_cast<TransactionId>(node.known.outcomes.size());
  node.known.outcomes.push_back(Outcome::kNotCommitted);
  node.known.may_have_open_transaction[number] = true;
  return true;
}

/// The `Producer` has flushed or ended its transaction, and sends none of its records again.
void settle_sends(Node& node) {
  for (NameModel& name : node.known.names) {
    for (Incarnation& log : name.candidates)
      log.settle_sends();
  }
}

bool send_record(Node& node, Client& client, std::size_t log, sim::Random& random) {
  const ModelRecord record =
      node.submit(log, random, draw_record_bytes(node, random), client.transaction);
  ++client.sequences[log];
  node.incarnation(log).begin_send(record.id);
  const Status sent =
      client.producer->send(name_of_log(log), {.key = key_of(record), .value = value_of(record)});
  if (!transactional_call(node, "Producer::send", sent)) return false;
  // A direct group is then in its file, but not synced, when the transaction commits.
  for (int i = 0; node.swarm.has_bulk && i < 4 && node.is_running(); ++i)
    node.store().poll(1'000'000);
  if (random.percent(node.swarm.favours_small_commits ? 97 : 85)) return true;
  if (!transactional_call(node, "Producer::flush", client.producer->flush())) return false;
  settle_sends(node);
  node.incarnation(log).acknowledge(record.id, kNoOffset, true);
  return true;
}

bool append_record(Node& node, Client& client, std::size_t log, sim::Random& random) {
  TransactionCoordinator& coordinator = *node.session.backend.coordinator;
  const TransactionalProducer& producer = *client.identity;
  const TopicPartition name = name_of_log(log);
  if (producer.transaction_version == 1 &&
      !transactional_call(node, "TransactionCoordinator::add_partitions",
                          coordinator.add_partitions(producer, {name})))
    return false;
  const Sequence sequence = client.sequences[log]++;
  const bool is_one_call = node.known.last_id % 2 == 0;
  const Result<VerificationToken> guard =
      is_one_call ? VerificationToken{} : coordinator.begin_write(producer, name, sequence);
  if (!is_one_call &&
      !transactional_call(node, "TransactionCoordinator::begin_write", guard.status()))
    return false;
  const ModelRecord record =
      node.submit(log, random, draw_record_bytes(node, random), client.transaction);
  Buffer batch =
      batch_of(record, {producer.identity, sequence, true}, node.machine.clock().wall_ms());
  const std::int16_t api_version = producer.transaction_version == 1 ? 11 : 12;
  const Result<AppendResult> result =
      is_one_call
          ? coordinator.produce(node.handle(log), std::move(batch),
                                {api_version, producer.transactional_id, Durability::kDurable})
          : node.handle(log).append(std::move(batch),
                                    {.durability = Durability::kDurable, .guard = *guard});
  if (!transactional_call(node, is_one_call ? "TransactionCoordinator::produce" : "Log::append",
                          result.status()))
    return false;
  // The client restarts its sequence for a deletion, which may fail and leave the earlier batches.
  if (result->duplicate && node.session.lost_partition) return false;
  node.incarnation(log).acknowledge(record.id, result->first_offset, result->durable);
  return true;
}

/// Writes a record to each of `logs` with one Produce request.
bool produce_to_logs(Node& node, Client& client, const std::vector<std::size_t>& logs,
                     sim::Random& random) {
  const std::shared_ptr<TransactionCoordinator> coordinator = node.session.backend.coordinator;
  const TransactionalProducer producer = *client.identity;
  std::vector<TopicPartition> names;
  std::vector<PartitionBatch> batches;
  for (const std::size_t log : logs) {
    names.push_back(name_of_log(log));
    batches.push_back({node.session.logs[log]});
  }
  if (producer.transaction_version == 1 &&
      !transactional_call(node, "TransactionCoordinator::add_partitions",
                          coordinator->add_partitions(producer, names)))
    return false;
  std::vector<ModelRecord> records;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    records.push_back(
        node.submit(logs[i], random, draw_record_bytes(node, random), client.transaction));
    batches[i].batch = batch_of(records[i], {producer.identity, client.sequences[logs[i]]++, true},
                                node.machine.clock().wall_ms());
  }
  const std::int16_t api_version = producer.transaction_version == 1 ? 11 : 12;
  const ProduceResults results = coordinator->produce_all(
      std::move(batches), {api_version, producer.transactional_id, Durability::kDurable});
  bool are_stored = true;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const Result<AppendResult>& result = results[i];
    if (transactional_call(node, "TransactionCoordinator::produce_all", result.status()) &&
        !(result->duplicate && node.session.lost_partition)) {  // as in `append_record`
      node.incarnation(logs[i]).acknowledge(records[i].id, result->first_offset, result->durable);
    } else {
      are_stored = false;
    }
  }
  return are_stored;
}

bool commit_group_offset(Node& node, const TransactionalProducer& producer,
                         const GroupOffset& offset) {
  const Backend& backend = node.session.backend;
  // Adding the partition first waits until the previous transaction has its markers.
  if (!transactional_call(node, "TransactionCoordinator::add_offsets",
                          backend.coordinator->add_offsets(producer, kGroup).status()))
    return false;
  const auto guard =
      backend.offsets->start_verification(kGroup, producer.identity, producer.transaction_version);
  return transactional_call(node, "OffsetStore::start_verification", guard.status()) &&
         transactional_call(node, "OffsetStore::commit",
                            backend.offsets->commit(kGroup, {offset}, {producer.identity, *guard}));
}

bool send_group_offset(Node& node, Client& client, std::size_t index) {
  const GroupOffset offset = submit_group_offset(node, index, client.transaction);
  const bool sent = client.producer
                        ? transactional_call(node, "Producer::send_offsets",
                                             client.producer->send_offsets(kGroup, {offset}))
                        : commit_group_offset(node, *client.identity, offset);
  node.known.group_offsets[index].back().acknowledged = sent;
  return sent;
}

void write_transaction(Node& node, Client& client, sim::Random& random) {
  bool wrote = false;
  const bool is_one_request = !client.producer && node.known.last_id % 3 == 0;
  std::vector<std::size_t> requested;
  if (client.table && !client.must_abort) client.must_abort = !change_table(node, client, random);
  for (std::size_t log = 0; log < node.swarm.transactional_logs; ++log) {
    if (client.must_abort || node.session.logs[log] == nullptr || random.percent(15)) continue;
    if (is_one_request) {
      requested.push_back(log);
    } else {
      client.must_abort =
          !(client.producer ? send_record : append_record)(node, client, log, random);
    }
    wrote = true;
  }
  if (!requested.empty()) client.must_abort = !produce_to_logs(node, client, requested, random);
  if (client.must_abort || (wrote && random.percent(node.swarm.favours_small_commits ? 95 : 65)))
    return;
  client.must_abort = !send_group_offset(node, client, random.below(kGroupOffsets));
}

bool end_by_coordinator(Node& node, Client& client, const EndTransaction& how) {
  const auto ended = node.session.backend.coordinator->end(*client.identity, how);
  if (!transactional_call(node, "TransactionCoordinator::end", ended.status())) return false;
  if (ended->next != client.identity->identity) client.sequences.clear();
  client.identity->identity = ended->next;
  return true;
}

bool commit_by_producer(Node& node, Client& client) {
  if (!client.two_phase) {
    const std::shared_ptr<Store> store = node.session.backend.store;
    const std::uint64_t before = store->metrics().single_frame_commits;
    const Status committed = client.producer->commit();
    ++node.report.tally.producer_commits;
    node.report.tally.single_frame_commits += store->metrics().single_frame_commits - before;
    return transactional_call(node, "Producer::commit", committed);
  }
  const Result<PreparedToken> token = client.producer->prepare();
  return transactional_call(node, "Producer::prepare", token.status()) &&
         transactional_call(node, "Producer::complete", client.producer->complete(*token));
}

void end_transaction(Node& node, Client& client, sim::Random& random) {
  const bool commit = !client.must_abort && random.percent(75);
  const TransactionId transaction = std::exchange(client.transaction, kNoTransaction);
  node.trace("  transaction " + std::to_string(transaction) + (commit ? " commits" : " aborts"));
  if (commit) node.known.outcomes[transaction] = Outcome::kInDoubt;
  bool ended = false;
  if (client.producer) {
    ended = commit ? commit_by_producer(node, client)
                   : transactional_call(node, "Producer::abort", client.producer->abort());
    client.sequences.clear();
    settle_sends(node);
  } else {
    ended = end_by_coordinator(node, client, {commit, random.percent(60)});
  }
  if (ended && commit) node.known.outcomes[transaction] = Outcome::kCommitted;
  if (ended && client.table) check_table(node, client);
  if (!ended || client.must_abort) client = {};
}

void expire_transactions(Node& node) {
  node.machine.clock().advance_ms(kTimeoutMs + 1000);
  node.session.clients = {};
  node.known.identities = {};
  TransactionCoordinator& coordinator = *node.session.backend.coordinator;
  node.succeeded("TransactionCoordinator::abort_timed_out", coordinator.abort_timed_out().status());
  node.succeeded("TransactionCoordinator::expire_idle", coordinator.expire_idle().status());
}

}  // namespace

bool transactional_call(Node& node, std::string_view call, const Status& status) {
  if (!status.ok() && node.may_alarm()) node.session.needs_restart = true;
  return node.session.lost_partition ? node.attempted(call, status) : node.succeeded(call, status);
}

void restore_table(Node& node, sim::Random& random) {
  if (node.swarm.runs_job && node.is_running()) init_client(node, 0, random);
}

void run_transaction(Node& node, sim::Random& random) {
  if (node.session.backend.coordinator == nullptr) return;
  // Only a `Producer` lets a commit follow a direct group that is not yet synced.
  const bool favours_producer = node.swarm.has_bulk || node.swarm.favours_small_commits;
  const std::size_t number = favours_producer && random.percent(70) ? 0 : random.below(kClients);
  Client& client = node.session.clients[number];
  if (!begin_transaction(node, number, random)) return;
  write_transaction(node, client, random);
  if (random.percent(40) && node.is_running() && !node.world.is_overlapping) {
    const std::string_view kind =
        one_of(random, {"delete", "delete", "move", "backup", "set_options", "reopen_log"});
    if (node.swarm.has(kind)) perform_within(node, {kind, random.next()});
    if (kind == "backup" && node.swarm.has("store_backup") && node.is_running())
      perform_within(node, {"store_backup", random.next()});
  }
  if (client.transaction == kNoTransaction) return;  // it has ended during the backup
  if (random.percent(20) || !node.is_running()) return;
  end_transaction(node, client, random);
  if (random.percent(30)) init_client(node, number, random);  // syncs the completion record
}

void overtake_send(Node& node, sim::Random& random) {
  Client& client = node.session.clients[0];
  if (node.session.backend.coordinator == nullptr || !begin_transaction(node, 0, random)) return;
  write_transaction(node, client, random);
  if (node.can_use(0)) append_to(node, 0, random);
  node.drain();
  if (!node.is_running()) return;
  end_transaction(node, client, random);
  roll_log(node, 0, random);
  if (node.can_use(0)) compact_log(node, 0, random);
  if (node.can_use(0)) read_concurrently(node, random);
}

void end_transactions(Node& node, sim::Random& random) {
  const std::shared_ptr<TransactionCoordinator> coordinator = node.session.backend.coordinator;
  if (coordinator == nullptr) return;
  const std::uint64_t choice = random.below(3);
  // An id that expires while one of its logs is closed leaves a hanging transaction.
  if (choice == 0 && !node.is_disturbed() && !node.session.lost_partition)
    return expire_transactions(node);
  if (choice == 1) {
    node.session.clients = {};
    node.succeeded("TransactionCoordinator::close", coordinator->close());
    node.session.backend.coordinator = nullptr;
    return open_coordinator(node);
  }
  const std::size_t number = random.below(kClients);
  node.session.clients[number] = {};
  node.attempted("TransactionCoordinator::force_abort",
                 coordinator->force_abort(transactional_id(number)));
}

void open_coordinator(Node& node) {
  Backend& backend = node.session.backend;
  const std::size_t first = node.swarm.replicated_log() + 1;
  const auto config_of = [&node](std::size_t log) {
    return node.swarm.corrupts ? stored_config(node.known.options[log])
                               : decltype(stored_config({}))();
  };
  if (backend.offsets == nullptr) {
    const auto offsets =
        OffsetStore::open(backend.store, {.partitions = 1, .log_config = config_of(first)});
    if (!node.succeeded("OffsetStore::open", offsets.status())) return;
    backend.offsets = *offsets;
  }
  const auto coordinator =
      TransactionCoordinator::open(backend.store, {.partitions = 1,
                                                   .offsets_partitions = 1,
                                                   .id_expiration_ms = kTimeoutMs,
                                                   .log_config = config_of(first + 1)});
  if (node.succeeded("TransactionCoordinator::open", coordinator.status()))
    backend.coordinator = *coordinator;
  for (std::size_t log = first; log < node.swarm.all_logs(); ++log) {
    const auto found = backend.store->find_log(node.swarm.name_of(log));
    node.session.logs[log] = found.ok() ? *found : nullptr;
  }
}

bool resolve_transactions(Node& node) {
  if (node.session.backend.coordinator == nullptr) return false;
  for (std::size_t number = 0; number < kClients; ++number) {
    if (!node.known.may_have_open_transaction[number]) continue;
    const auto identity =
        node.session.backend.coordinator->init_producer({transactional_id(number), kTimeoutMs});
    if (!transactional_call(node, "TransactionCoordinator::init_producer", identity.status()))
      continue;
    check_identity(node, number, *identity);
    if (!node.is_disturbed()) node.known.may_have_open_transaction[number] = false;
  }
  return !node.is_disturbed();
}

}  // namespace oncelog::torture::store_level
