// The topic of `bench broker`, and the requests that create, inspect and delete it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/broker_versions.h"
#include "tools/broker/server/client.h"

namespace oncelog::tools::bench {

/// The records of a partition that a consumer can fetch.
struct PartitionRange {
  std::int32_t partition = 0;
  Offset begin = 0;
  Offset end = 0;
};

/// Every function fails with the errors of `client`, and with kIo for a Kafka error.
struct BrokerTopic {
  std::string name;
  BrokerVersions versions = {};  ///< of its broker

  /// Nothing if the topic does not exist. It is never created automatically.
  Result<std::optional<std::int64_t>> count_partitions(broker::Client& client) const;
  /// Creates it with one replica, and with room for the batches of `work`. Fails if it exists.
  Status create(broker::Client& client, const AppendWork& work) const;
  /// Fails unless the broker can both create and delete a topic.
  Status check_can_be_temporary() const;
  /// The ranges of the first `partitions`. Waits up to `wait_ms` for the broker to lead them all.
  Result<std::vector<PartitionRange>> list_ranges(broker::Client& client, std::int64_t partitions,
                                                  std::int64_t wait_ms) const;
  Status remove(broker::Client& client) const;

  /// An error such as "cannot produce to topic t: the broker returned MESSAGE_TOO_LARGE".
  Status check(std::string_view action, broker::KafkaError error) const;
  /// Checks that the response to a request for one partition has that partition, without an error.
  template <class Response>
  Status check_partition(std::string_view action, const Response& response) const {
    const bool is_whole = response.topics.size() == 1 && response.topics[0].partitions.size() == 1;
    return is_whole ? check(action, response.topics[0].partitions[0].error) : incomplete(action);
  }

 private:
  Status incomplete(std::string_view action) const;
  Result<std::vector<Offset>> list_offsets(broker::Client& client, std::int64_t partitions,
                                           TimestampMs which, std::int64_t wait_ms) const;
};

}  // namespace oncelog::tools::bench
