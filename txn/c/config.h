// Converts a C configuration to the option structs. A null configuration is empty.
#pragma once

#include <map>
#include <string>

#include "oncelog/c.h"
#include "oncelog/consumer.h"
#include "oncelog/producer.h"
#include "oncelog/read_only_store.h"
#include "oncelog/repair.h"
#include "oncelog/store.h"
#include "oncelog/verify.h"

struct oncelog_config {
  std::map<std::string, std::string> values;
};

namespace oncelog::c {

/// Applies the configuration to `options`. Exactly one of them must name the data directories.
Result<StoreOptions> store_options(const oncelog_config* config, StoreOptions options = {});
Result<ReadOnlyOptions> read_only_options(const oncelog_config* config);

/// Applies the configuration to `options`.
Result<LogOptions> log_options(const oncelog_config* config, LogOptions options);
/// Sets the options, and the data directories from log.dirs.
Status configure_new_log(const oncelog_config* config, NewLog& log);
/// Reports the settings of `options` that are stored with a log, except user.data.
Status visit_settings(const Result<LogOptions>& options, oncelog_setting_visitor visit,
                      void* context);

/// The configuration for opening a log, which has two more settings than the log itself.
struct OpenRequest {
  bool must_exist = false;
  bool uses_stored = true;
  OpenLogOptions changes;  ///< with `uses_stored`
  LogOptions replacement;  ///< without it
};
Result<OpenRequest> open_request(const oncelog_config* config);

Result<CoordinatorOptions> coordinator_options(const oncelog_config* config);
Result<OffsetStoreOptions> offset_store_options(const oncelog_config* config);
Result<ProducerOptions> producer_options(const oncelog_config* config);
Result<ConsumerOptions> consumer_options(const oncelog_config* config);
Result<SubscribeOptions> subscribe_options(const oncelog_config* config);
Result<VerifyOptions> verify_options(const oncelog_config* config);

struct RepairRequest {
  RepairOptions options;
  bool dry_run = false;
};
Result<RepairRequest> repair_request(const oncelog_config* config);

}  // namespace oncelog::c
