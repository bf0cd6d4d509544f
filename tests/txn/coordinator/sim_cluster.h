// Three simulated brokers, each with a replicated coordinator and offset store. The test is their
// controller and network, and advances them one step at a time.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/log_support.h"

namespace oncelog::testing {

inline const TopicPartition kStateLog{"__transaction_state", 0};   // led by broker 0 at first
inline const TopicPartition kOffsetsLog{"__consumer_offsets", 0};  // likewise
inline const TopicPartition kOnBroker1{"a", 0};                    // its only replica
inline const TopicPartition kOnBroker2{"b", 0};

/// Receives the outcome of an asynchronous call.
template <class Outcome>
class Pending {
 public:
  std::function<void(Outcome)> callback() const {
    return [held = outcome_](Outcome outcome) { held->push_back(std::move(outcome)); };
  }
  std::size_t calls() const { return outcome_->size(); }
  Outcome get() const {
    return calls() == 1 ? outcome_->front() : make_error(ErrorCode::kUnsupported, "no outcome");
  }

 private:
  std::shared_ptr<std::vector<Outcome>> outcome_ = std::make_shared<std::vector<Outcome>>();
};

class SimCluster {
 public:
  static constexpr std::size_t kBrokers = 3;
  static constexpr std::int64_t kTimeoutMs = 400;

  struct Broker {
    SimStore sim;
    std::map<TopicPartition, std::shared_ptr<Log>> logs;
    std::shared_ptr<TransactionCoordinator> coordinator;
    std::shared_ptr<OffsetStore> offsets;
    bool is_isolated = false;  ///< out of the ISR and unaware of elections, but it sends markers
  };
  struct SentMarker {
    TopicPartition partition;
    TransactionMarker marker;
    std::function<void(Status)> done;
  };

  /// Returns with both internal partitions loaded at leader epoch 0.
  SimCluster();

  Broker& broker(std::size_t index) { return brokers_.at(index); }
  Broker& leader(const TopicPartition& name) { return broker(leaders_.at(name).broker); }
  Log& log(const TopicPartition& name) { return *leader(name).logs.at(name); }
  TransactionCoordinator& coordinator() { return *leader(kStateLog).coordinator; }
  OffsetStore& offsets() { return *leader(kOffsetsLog).offsets; }

  /// Makes the broker the leader of both internal partitions in a new epoch, and starts its loads.
  void elect(std::size_t index);
  /// An isolated broker learns the current leader and follows it.
  void rejoin(std::size_t index);

  /// Polls one broker, copies one log to one follower, raises one high watermark, or delivers one
  /// marker. A millisecond passes.
  void step();
  void run(std::int64_t steps);
  std::int64_t steps() const { return steps_; }
  template <class Outcome>
  Outcome await(const Pending<Outcome>& pending) {
    for (int left = 20'000; left > 0 && pending.calls() == 0; --left)
      step();
    return pending.get();
  }
  template <class Outcome, class Start>
  Outcome call(const Start& start) {
    const Pending<Outcome> pending;
    start(pending.callback());
    return await(pending);
  }
  std::vector<std::string> committed_values(const TopicPartition& name);

  bool is_replicating = true;
  bool is_delivering = true;
  std::deque<SentMarker> markers;                 ///< sent and not delivered
  std::map<TopicPartition, Error> marker_errors;  ///< answers in place of a delivery
  std::function<Result<ProducerIdBlock>()> next_block;
  std::function<void()> before_step;

 private:
  struct Leader {
    std::size_t broker = 0;
    LeaderEpoch epoch = 0;
  };
  void open_broker(std::size_t index);
  void follow(std::size_t index, const TopicPartition& name);
  void copy_to(std::size_t index, const TopicPartition& name);
  void raise_high_watermark(const TopicPartition& name);
  void deliver_marker();

  std::deque<Broker> brokers_;
  std::map<TopicPartition, Leader> leaders_{
      {kStateLog, {0, -1}}, {kOffsetsLog, {0, -1}}, {kOnBroker1, {1, 0}}, {kOnBroker2, {2, 0}}};
  ProducerId next_id_ = 0;
  std::int64_t steps_ = 0;
};

/// A producer that finds the coordinator again and retries, as Kafka's clients do.
class ClusterProducer {
 public:
  ClusterProducer(SimCluster& cluster, int transaction_version)
      : cluster_(cluster), who_{"p", {}, transaction_version} {}

  Status init();
  Status send(const TopicPartition& partition, const std::string& value);
  /// Commits the offset of group "g" in `kOnBroker1`.
  Status send_offset(Offset offset);
  Status end(bool commit);
  const TransactionalProducer& who() const { return who_; }

 private:
  Status with_retries(const std::function<Status()>& attempt);
  Result<VerificationToken> verify(const TopicPartition& partition, Sequence sequence);

  SimCluster& cluster_;
  TransactionalProducer who_;
  std::map<TopicPartition, Sequence> sequences_;
};

}  // namespace oncelog::testing
