// Sends batches and records their acknowledgements.
#include "tools/torture/cluster/plain_producers.h"

#include <algorithm>
#include <utility>

#include "tools/broker/protocol/messages/transactions.h"
#include "tools/broker/replication/replica.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::int64_t kInFlightMax = 5;

}  // namespace

IdempotentProducer::IdempotentProducer(RunContext& run, Ledger& ledger, TopicPartition partition,
                                       std::int64_t pause_ms_max)
    : run_(run),
      ledger_(ledger),
      partition_(std::move(partition)),
      pause_ms_max_(pause_ms_max),
      client_(run, "producer of " + to_string(partition_)),
      probes_(run, partition_) {
  init();
}

void IdempotentProducer::init() {
  client_.call<InitProducerIdResponse>(
      {leader_route(partition_), api::kInitProducerId, 5}, InitProducerIdRequest(),
      [](const InitProducerIdResponse& response) { return response.error; },
      [this](KafkaError error, const InitProducerIdResponse& response) {
        client_.check_error(api::kInitProducerId, error, false);
        identity_ = response.producer;
        add_batches();
      });
}

void IdempotentProducer::add_batches() {
  is_last_window_ = run_.is_calm();
  // A partition accepts any sequence from an unknown producer, so the first batch goes alone.
  const bool is_known = last_acknowledged_ != kNoOffset;
  std::int64_t count = is_known && run_.random().percent(30) ? run_.between(2, kInFlightMax) : 1;
  if (is_known && fault_) {
    count = kInFlightMax;
    run_.after(0, 3, [this, fault = std::exchange(fault_, nullptr)] {
      if (!run_.is_calm()) fault(partition_);
    });
  }
  for (; count > 0; --count)
    add_batch();
  send_window(true);
}

void IdempotentProducer::add_batch() {
  // A follower hashes a compressed batch only when it needs the hash.
  const Codec codec = sent_.size() % 2 == 0 ? Codec::kNone : Codec::kLz4;
  auto [id, bytes] = ledger_.new_batch(
      partition_.topic, {.producer = identity_, .base_sequence = next_sequence_, .codec = codec});
  next_sequence_ += RecordBatchView::parse(bytes)->header().record_count;
  sent_.push_back(id);
  window_.push_back({id, std::move(bytes)});
}

void IdempotentProducer::send_window(bool is_first) {
  client_.locate(leader_route(partition_), [this, is_first](ClusterClient::Location at) {
    window_error_ = KafkaError::kNone;
    for (std::size_t i = 0; i < std::min<std::size_t>(window_.size(), kInFlightMax); ++i) {
      if (window_[i].offset == kNoOffset) send_batch(at.node, i);
    }
    if (last_acknowledged_ == kNoOffset || std::ssize(window_) > kInFlightMax) return;
    watch_leader({attempts_, run_.controller().at(partition_), at.node, run_.cluster().elapsed_ms(),
                  is_first});
  });
}

void IdempotentProducer::send_batch(NodeId node, std::size_t index) {
  ++awaited_;
  client_.wire().send<ProduceResponse>(
      {node, api::kProduce, 12}, produce_request(partition_, window_[index].bytes),
      [this, index](const std::optional<ProduceResponse>& response) {
        on_response(index, response);
      });
}

void IdempotentProducer::watch_leader(const Attempt& attempt) {
  if (attempt.number != attempts_ || run_.is_calm()) return;
  const NodeId leader = run_.controller().leader_of(partition_);
  if (!may_run_ahead(attempt, leader))
    return run_.after(5, 10, [this, attempt] { watch_leader(attempt); });
  run_.trace().line("{}: sends its next batches to broker {}", client_.name(), leader);
  run_.note("windows_sent_ahead");
  for (std::int64_t left = kInFlightMax; left > 0; --left) {
    add_batch();
    send_batch(leader, window_.size() - 1);
  }
}

/// An older member or a tiered log forgets the window if it accepts five more batches. So there,
/// the producer continues only where Kafka's order of requests leaves a gap: the former leader
/// cannot have started the second request, because it has neither committed nor failed the first.
bool IdempotentProducer::may_run_ahead(const Attempt& attempt, NodeId leader) {
  SimCluster& cluster = run_.cluster();
  if (leader == kNoNode || leader == attempt.node || !cluster.log(leader, partition_)) return false;
  const std::shared_ptr<Replica> replica = cluster.machine(leader)
                                               .broker()
                                               ->topics()
                                               .find(partition_.topic, partition_.partition)
                                               ->replica;
  const LeaderEpoch epoch = run_.controller().at(partition_).leader_epoch;
  if (replica->check_leader(epoch) != KafkaError::kNone) return false;
  if (!run_.may_forget_batches()) return true;
  const ModelPartition& before = attempt.partition;
  const bool was_serial = run_.is_tiered(partition_.topic) ||
                          without_nodes(before.isr, cluster.older_members()) != before.isr;
  return was_serial && attempt.is_first && window_.size() > 1 && attempt.node == before.leader &&
         epoch == before.leader_epoch + 1 &&
         cluster.elapsed_ms() - attempt.sent_ms < kProduceTimeoutMs &&
         !ledger_.of(partition_).offsets.contains(window_.front().id);
}

void IdempotentProducer::on_response(std::size_t index,
                                     const std::optional<ProduceResponse>& response) {
  const KafkaError error = response ? sole_error(*response) : KafkaError::kNetworkException;
  // An earlier batch may have failed, or a former leader may lack it.
  client_.check_error(api::kProduce, error,
                      is_retriable_error(error) || error == KafkaError::kOutOfOrderSequenceNumber);
  if (response && error == KafkaError::kNone) {
    window_[index].offset = response->topics.front().partitions.front().base_offset;
    ledger_.acknowledge(partition_, window_[index].id, window_[index].offset);
  } else if (window_error_ == KafkaError::kNone) {
    window_error_ = error;
  }
  if (--awaited_ == 0) end_attempt();
}

void IdempotentProducer::end_attempt() {
  ++attempts_;
  while (!window_.empty() && window_.front().offset != kNoOffset) {
    last_acknowledged_ = window_.front().offset;
    probes_.on_acknowledged(std::move(window_.front().bytes), last_acknowledged_);
    window_.erase(window_.begin());
  }
  if (!window_.empty()) {
    run_.note("batches_retried", window_.size());
    client_.back_off(leader_route(partition_), window_error_, [this] { send_window(false); });
  } else if (!is_last_window_) {
    run_.after(0, pause_ms_max_, [this] { add_batches(); });
  }
}

std::string IdempotentProducer::unfinished() {
  if (is_last_window_ && window_.empty()) return {};
  return text("the {} gets no acknowledgement; {}", client_.name(), client_.last_error());
}

void IdempotentProducer::verify() {
  const std::map<BatchId, Offset>& offsets = ledger_.of(partition_).offsets;
  Offset previous = kNoOffset;
  for (const BatchId id : sent_) {
    const auto stored = offsets.find(id);
    if (stored == offsets.end()) continue;
    run_.check(Invariant::kSequenceTwice, std::exchange(previous, stored->second) < stored->second,
               [&] { return text("batch {} of {} overtook an earlier one", id, client_.name()); });
  }
}

LeaderAckProducer::LeaderAckProducer(RunContext& run, Ledger& ledger,
                                     std::vector<TopicPartition> partitions,
                                     std::int64_t pause_ms_max)
    : run_(run),
      ledger_(ledger),
      partitions_(std::move(partitions)),
      pause_ms_max_(pause_ms_max),
      client_(run, "acks=1 producer") {
  send_batch();
}

void LeaderAckProducer::send_batch() {
  has_stopped_ = run_.is_calm();
  if (has_stopped_) return;
  const Route route = leader_route(run_.any_of(partitions_));
  client_.locate(route, [this, route](ClusterClient::Location at) {
    ProduceRequest request =
        produce_request(route.key, ledger_.new_batch(route.key.topic, {}).second);
    request.acks = 1;
    const auto received = [this, route](const std::optional<ProduceResponse>& response) {
      const KafkaError error = response ? sole_error(*response) : KafkaError::kNetworkException;
      client_.check_error(api::kProduce, error, is_retriable_error(error));
      if (error != KafkaError::kNone)
        return client_.back_off(route, error, [this] { send_batch(); });
      run_.note("batches_acknowledged_by_leader");
      run_.after(0, pause_ms_max_, [this] { send_batch(); });
    };
    client_.wire().send<ProduceResponse>({at.node, api::kProduce, 12}, std::move(request),
                                         received);
  });
}

std::string LeaderAckProducer::unfinished() {
  return has_stopped_ ? ""
                      : text("the {} gets no response; {}", client_.name(), client_.last_error());
}

}  // namespace oncelog::tools::broker::simulation
