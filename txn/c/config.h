// Converts a C configuration to the option structs. A null configuration is empty.
#pragma once

#include "oncelog/c.h"
#include "oncelog/consumer.h"
#include "oncelog/producer.h"
#include "oncelog/repair.h"
#include "oncelog/store.h"
#include "oncelog/verify.h"

namespace oncelog::c {

Result<StoreOptions> store_options(const oncelog_config* config);
/// Applies the configuration to `options`.
Result<LogOptions> log_options(const oncelog_config* config, LogOptions options);
Result<CoordinatorOptions> coordinator_options(const oncelog_config* config);
Result<OffsetStoreOptions> offset_store_options(const oncelog_config* config);
Result<ProducerOptions> producer_options(const oncelog_config* config);
Result<ConsumerOptions> consumer_options(const oncelog_config* config);
Result<VerifyOptions> verify_options(const oncelog_config* config);

struct RepairRequest {
  RepairOptions options;
  bool dry_run = false;
};
Result<RepairRequest> repair_request(const oncelog_config* config);

}  // namespace oncelog::c
