// The callers of `bench broker`. Each has one request in flight on a connection of its own.
//
// THREADS  one at a time. LIFETIME  the client and the topic outlive a caller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/broker_topic.h"

namespace oncelog::tools::bench {

/// Sends one batch at a time with acks=all, to the partitions in round-robin order.
class BrokerSender {
 public:
  BrokerSender(broker::Client& client, const BrokerTopic& topic, const AppendWork& work,
               std::size_t caller)
      : client_(client), topic_(topic), source_(work, caller) {}

  void prepare() { ready_ = source_.next(); }
  /// Fails after a deferred interrupt.
  Status run();

 private:
  broker::Client& client_;
  const BrokerTopic& topic_;
  BatchSource source_;
  ReadyBatch ready_;
};

/// Fetches from the partitions in round-robin order, and restarts each at its end.
class BrokerReader {
 public:
  static constexpr std::int32_t kFetchBytes = 1 << 20;

  /// REQUIRES: there is a range, and none is empty. They outlive the reader.
  BrokerReader(broker::Client& client, const BrokerTopic& topic,
               const std::vector<PartitionRange>& ranges, std::size_t caller);

  /// Fails after a deferred interrupt.
  Status run();
  std::int64_t fetches() const { return fetches_; }
  std::int64_t bytes() const { return bytes_; }

 private:
  broker::Client& client_;
  const BrokerTopic& topic_;
  const std::vector<PartitionRange>& ranges_;
  std::vector<Offset> offsets_;  // by range
  std::size_t next_range_;
  std::int64_t fetches_ = 0;
  std::int64_t bytes_ = 0;
};

}  // namespace oncelog::tools::bench
