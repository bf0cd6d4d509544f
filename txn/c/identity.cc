// Converts producer identities between C and C++.
#include "txn/c/identity.h"

#include "txn/c/arguments.h"
#include "txn/c/records.h"

namespace oncelog::c {

Result<TransactionalProducer> import_identity(const oncelog_identity* identity,
                                              const char* transactional_id) {
  ONCELOG_REQUIRE(transactional_id);
  ONCELOG_REQUIRE(identity);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("identity", identity));
  ONCELOG_TRY_ASSIGN(const auto producer, import_producer(given.producer_id, given.producer_epoch));
  const int version = given.transaction_version;
  ONCELOG_TRY(check_range("transaction_version", version, 0, 2));
  return TransactionalProducer{transactional_id, producer,
                               version != 0 ? version : kDefaultTransactionVersion};
}

oncelog_identity export_identity(const ProducerIdentity& producer, int version) {
  return {sizeof(oncelog_identity), producer.id, producer.epoch, version};
}

}  // namespace oncelog::c
