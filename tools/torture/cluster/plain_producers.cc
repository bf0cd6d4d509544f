// Sends batches and records their acknowledgements.
#include "tools/torture/cluster/plain_producers.h"

#include <algorithm>
#include <utility>

#include "tools/broker/protocol/messages/transactions.h"

namespace oncelog::tools::broker::simulation {

IdempotentProducer::IdempotentProducer(RunContext& run, Ledger& ledger, TopicPartition partition,
                                       std::int64_t pause_ms_max)
    : run_(run),
      ledger_(ledger),
      partition_(std::move(partition)),
      pause_ms_max_(pause_ms_max),
      client_(run, "producer of " + to_string(partition_)) {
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
  constexpr std::int64_t kInFlightMax = 5;
  is_last_window_ = run_.is_calm();
  // A partition accepts any sequence from an unknown producer, so the first batch goes alone.
  const bool may_pipeline = last_acknowledged_ != kNoOffset && run_.random().percent(30);
  for (std::int64_t left = may_pipeline ? run_.between(2, kInFlightMax) : 1; left > 0; --left) {
    auto [id, bytes] = ledger_.new_batch(partition_.topic,
                                         {.producer = identity_, .base_sequence = next_sequence_});
    next_sequence_ += RecordBatchView::parse(bytes)->header().record_count;
    sent_.push_back(id);
    window_.push_back({id, std::move(bytes)});
  }
  send_window();
}

void IdempotentProducer::send_window() {
  client_.locate(leader_route(partition_), [this](ClusterClient::Location at) {
    awaited_ = window_.size();
    window_error_ = KafkaError::kNone;
    for (std::size_t i = 0; i < window_.size(); ++i) {
      client_.wire().send<ProduceResponse>(
          {at.node, api::kProduce, 12}, produce_request(partition_, window_[i].bytes),
          [this, i](const std::optional<ProduceResponse>& response) { on_response(i, response); });
    }
  });
}

void IdempotentProducer::on_response(std::size_t index,
                                     const std::optional<ProduceResponse>& response) {
  const KafkaError error = response ? sole_error(*response) : KafkaError::kNetworkException;
  // An earlier batch may have failed, or a former leader may lack it.
  client_.check_error(api::kProduce, error,
                      is_retriable_error(error) || error == KafkaError::kOutOfOrderSequenceNumber);
  if (response && error == KafkaError::kNone) {
    const Offset offset = response->topics.front().partitions.front().base_offset;
    ledger_.acknowledge(partition_, window_[index].id, offset);
    window_[index].is_done = true;
    // An earlier batch that is still unacknowledged must stay in the partition's producer state.
    if (window_error_ == KafkaError::kNone) last_acknowledged_ = offset;
  } else if (window_error_ == KafkaError::kNone) {
    window_error_ = error;
  }
  if (--awaited_ > 0) return;
  std::erase_if(window_, [](const Unacknowledged& batch) { return batch.is_done; });
  if (!window_.empty()) {
    run_.note("batches_retried", window_.size());
    client_.back_off(leader_route(partition_), window_error_, [this] { send_window(); });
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
