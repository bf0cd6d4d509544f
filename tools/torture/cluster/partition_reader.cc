// Fetches in a loop, and skips aborted transactions as Kafka's consumer does.
#include "tools/torture/cluster/partition_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace oncelog::tools::broker::simulation {

PartitionReader::PartitionReader(RunContext& run, Ledger& ledger, TopicPartition partition,
                                 bool committed_only)
    : run_(run),
      ledger_(ledger),
      partition_(std::move(partition)),
      committed_only_(committed_only),
      client_(run, "consumer of " + to_string(partition_)) {
  fetch();
}

void PartitionReader::fetch() {
  client_.locate(leader_route(partition_), [this](ClusterClient::Location at) {
    FetchPartitionsRequest request;
    request.wait_ms_max = 400;
    request.bytes_min = 1;
    request.isolation = committed_only_ ? 1 : 0;
    FetchPartitionsRequest::Partition wanted;
    wanted.partition = partition_.partition;
    wanted.current_leader_epoch = run_.random().percent(70) ? at.leader_epoch : kNoLeaderEpoch;
    wanted.offset = position_;
    wanted.bytes_max = run_.random().percent(20) ? 500 : 1 << 20;
    const TopicId& id = run_.controller().state().topics.at(partition_.topic).id;
    request.topics = {{partition_.topic, {wanted}, id}};
    const std::int16_t version = run_.random().percent(50) ? 12 : 17;
    client_.wire().send<FetchPartitionsResponse>(
        {at.node, api::kFetch, version}, std::move(request),
        [this, at](const std::optional<FetchPartitionsResponse>& response) {
          on_response(at.node, response);
        });
  });
}

void PartitionReader::on_response(NodeId node,
                                  const std::optional<FetchPartitionsResponse>& response) {
  const KafkaError error = response ? sole_error(*response) : KafkaError::kNetworkException;
  // A former leader's log may end before the position.
  const bool is_out_of_range = error == KafkaError::kOffsetOutOfRange;
  client_.check_error(api::kFetch, error, is_retriable_error(error) || is_out_of_range);
  if (is_out_of_range) position_ = std::max(position_, ledger_.of(partition_).deletion_bound);
  if (!response || error != KafkaError::kNone)
    return client_.back_off(leader_route(partition_), error, [this] { fetch(); });
  const Offset before = position_;
  consume(node, response->topics.front().partitions.front());
  // It could otherwise wait for ever at a leader that does not know of its replacement.
  if (position_ == before)
    return client_.back_off(leader_route(partition_), error, [this] { fetch(); });
  run_.after(0, run_.is_calm() ? 0 : 300, [this] { fetch(); });
}

void PartitionReader::consume(NodeId node, const FetchPartitionsResponse::Partition& page) {
  auto aborted = page.aborted.value_or(std::vector<FetchPartitionsResponse::Aborted>());
  std::set<ProducerId> aborting;
  for (std::span<const std::byte> rest = page.records.bytes; !rest.empty();) {
    const Result<RecordBatchView> batch = RecordBatchView::parse(rest);
    const bool is_intact = batch.ok() && batch->crc_matches();
    run_.check(Invariant::kValueChanged, is_intact, [&] {
      return text("the {} got an invalid batch at {}", client_.name(), position_);
    });
    if (!is_intact) return;
    rest = rest.subspan(batch->bytes().size());
    const BatchHeader& header = batch->header();
    ledger_.observe(partition_, *batch, node, Invariant::kExposedReplaced);
    if (!ledger_.is_compacted(partition_)) {
      run_.check(Invariant::kHole, header.base_offset <= position_, [&] {
        return text("the {} fetched {} and got {}", client_.name(), position_, header.base_offset);
      });
    }
    std::erase_if(aborted, [&](const FetchPartitionsResponse::Aborted& transaction) {
      const bool has_begun = transaction.first_offset <= header.last_offset();
      if (has_begun) aborting.insert(transaction.producer);
      return has_begun;
    });
    if (marker_outcome(*batch) == BatchVerdict::kAborted) aborting.erase(header.producer_id);
    const bool is_aborted = header.is_transactional() && aborting.contains(header.producer_id);
    if (!is_aborted && header.record_count > 0) delivered_.insert(header.base_offset);
    position_ = header.next_offset();
    run_.note("batches_consumed");
  }
}

std::string PartitionReader::unfinished() {
  const Offset end = ledger_.of(partition_).end;
  if (position_ >= end) return {};
  return text("the {} stays at {} of {}; {}", client_.name(), position_, end, client_.last_error());
}

void PartitionReader::verify() {
  if (!committed_only_) return;
  const bool is_compacted = ledger_.is_compacted(partition_);
  const std::set<Offset> live = ledger_.live_offsets(partition_);
  for (const auto& known : ledger_.of(partition_).entries) {
    const Offset offset = known.first;
    const Ledger::Entry& entry = known.second;
    if (offset >= position_ || entry.verdict == BatchVerdict::kControl) continue;
    const bool is_visible = entry.verdict == BatchVerdict::kCommitted ||
                            entry.verdict == BatchVerdict::kNonTransactional;
    const bool is_superseded =
        is_compacted && live.lower_bound(offset) == live.upper_bound(entry.header.last_offset());
    if (is_visible && is_superseded) continue;
    run_.check(Invariant::kAbortedVisible, delivered_.contains(offset) == is_visible, [&] {
      return text("the {} {} batch {} at {}", client_.name(),
                  is_visible ? "skipped the committed" : "delivered the uncommitted", entry.id,
                  offset);
    });
  }
}

}  // namespace oncelog::tools::broker::simulation
