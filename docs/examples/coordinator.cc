// The calls of a single broker, without replication, for one transaction. Each derives the
// transaction version from the version of its request. single_broker/ adds the network protocol.
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <utility>

#include <oncelog/offset_store.h>
#include <oncelog/transaction_coordinator.h>

namespace {

using oncelog::ProducerIdentity, oncelog::Result, oncelog::Status, oncelog::TransactionRequest;

/// The versions of the client's requests.
struct ApiVersions {
  std::int16_t produce = 0;
  std::int16_t end_txn = 0;
};

/// Handles the requests of one transaction, and returns the producer's identity for the next.
Result<ProducerIdentity> transact(oncelog::TransactionCoordinator& coordinator, oncelog::Log& log,
                                  ProducerIdentity identity, ApiVersions client) {
  // Only a client of the older protocol sends AddPartitionsToTxn.
  if (transaction_version_of(TransactionRequest::kProduce, client.produce) == 1)
    ONCELOG_TRY(coordinator.add_partitions({"shop", identity, 1}, {log.name()}));

  // A client would send this batch.
  oncelog::RecordBatchBuilder batch(
      {.producer = identity, .base_sequence = 0, .transactional = true});
  batch.add({.timestamp_ms = std::time(nullptr) * 1000, .value = "paid"});
  ONCELOG_TRY(coordinator.produce(log, std::move(batch).finish(),
                                  {.api_version = client.produce, .transactional_id = "shop"}));

  const int version = transaction_version_of(TransactionRequest::kEndTxn, client.end_txn);
  ONCELOG_TRY_ASSIGN(const oncelog::TransactionEnd end,
                     coordinator.end({"shop", identity, version}, {.until_complete = true}));
  return end.next;
}

Status run() {
  ONCELOG_TRY_ASSIGN(const auto store, oncelog::Store::open({.data_dirs = {"single"}}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", 0}));
  ONCELOG_TRY_ASSIGN(const auto offsets, oncelog::OffsetStore::open(store));
  ONCELOG_TRY_ASSIGN(const auto coordinator, oncelog::TransactionCoordinator::open(store));

  ONCELOG_TRY_ASSIGN(const auto identity, coordinator->init_producer({.transactional_id = "shop"}));
  ONCELOG_TRY(transact(*coordinator, *log, identity, {.produce = 7, .end_txn = 1}));

  ONCELOG_TRY(coordinator->close());
  return store->close();
}

}  // namespace

int main() {
  const Status status = run();
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
