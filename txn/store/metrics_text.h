// Metrics in the text format that Prometheus scrapes (exposition format 0.0.4).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "oncelog/metrics.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "storage/scheduler/device_cost.h"
#include "txn/log/log_core.h"
#include "txn/shard/metrics_recorder.h"

namespace oncelog {

struct GroupLag {
  std::string group;
  TopicPartition partition;
  std::int64_t records = 0;
};

struct MetricsPage {
  StoreMetrics counters;
  std::array<std::uint64_t, kStoreEventKinds> events{};
  std::vector<LogGauges> logs;
  std::vector<DataDirSummary> directories;
  std::int64_t damaged_logs = 0;  ///< logs that corruption keeps closed or read-only
  TimestampMs now_ms = 0;
  std::int64_t prepared_transactions = 0;
  std::int64_t recovery_bytes = 0;
  std::map<std::string, DeviceCost> device_costs = {};  ///< by data directory
  std::vector<GroupLag> lags = {};
  std::vector<std::int64_t> longest_iterations_ns = {};  ///< by shard
};

std::string encode_metrics(const MetricsPage& page);

/// Replaces the logs of each internal topic with their sum. REQUIRES: `logs` is sorted by name.
void sum_internal_logs(std::vector<LogGauges>& logs);

}  // namespace oncelog
