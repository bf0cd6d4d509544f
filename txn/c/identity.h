// Converts producer identities between C and C++.
#pragma once

#include "oncelog/c.h"
#include "oncelog/transaction_coordinator.h"

namespace oncelog::c {

inline constexpr int kDefaultTransactionVersion = 2;

Result<TransactionalProducer> import_identity(const oncelog_identity* identity,
                                              const char* transactional_id = "");
oncelog_identity export_identity(const ProducerIdentity& producer, int version);

}  // namespace oncelog::c
