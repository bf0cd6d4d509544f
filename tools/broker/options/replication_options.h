// The settings of partition replication, with Kafka's names and defaults.
//
// An oncelog leader ignores the replica.fetch.min.bytes of its followers.
#pragma once

#include <cstdint>

namespace oncelog::tools::broker {

struct ReplicationOptions {
  std::int64_t lag_time_max_ms = 30'000;             ///< replica.lag.time.max.ms
  std::int32_t fetch_wait_max_ms = 500;              ///< replica.fetch.wait.max.ms
  std::int32_t fetch_bytes_min = 1;                  ///< replica.fetch.min.bytes
  std::int32_t fetch_bytes_max = 1 << 20;            ///< replica.fetch.max.bytes, per partition
  std::int32_t fetch_response_bytes_max = 10 << 20;  ///< replica.fetch.response.max.bytes
  /// replica.fetch.backoff.ms: the longest pause before any retry. The first pause is 1/64 of it.
  std::int32_t fetch_backoff_ms = 1'000;
  std::int32_t socket_timeout_ms = 30'000;  ///< replica.socket.timeout.ms; also for AlterPartition
  std::int32_t fetchers = 1;                ///< num.replica.fetchers: connections to each leader
  /// A leader holds a new high watermark back this long, in case it can send records with it.
  std::int32_t watermark_delay_ms = 10;
  /// Whether the member sets `duplicate_search` on its logs. A simulation of an earlier release
  /// turns it off.
  bool searches_duplicates = true;
  // oncelog's own; see docs/guides/cluster.md#repair.
  std::int64_t repair_bytes_per_second = 128 << 20;  ///< replica.repair.bytes.per.second
  std::int64_t survey_timeout_ms = 9'000;            ///< replica.survey.timeout.ms
  bool is_eligible_after_crash = true;               ///< broker.eligible.after.crash
};

}  // namespace oncelog::tools::broker
