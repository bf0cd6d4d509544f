// Converts a C configuration to the option structs. A null configuration is empty.
#pragma once

#include "oncelog/c.h"
#include "oncelog/producer.h"
#include "oncelog/store.h"
#include "oncelog/verify.h"

namespace oncelog::c {

Result<StoreOptions> store_options(const oncelog_config* config);
/// Applies the configuration to `options`.
Result<LogOptions> log_options(const oncelog_config* config, LogOptions options);
Result<CoordinatorOptions> coordinator_options(const oncelog_config* config);
Result<OffsetStoreOptions> offset_store_options(const oncelog_config* config);
Result<ProducerOptions> producer_options(const oncelog_config* config);
Result<VerifyOptions> verify_options(const oncelog_config* config);

}  // namespace oncelog::c
