// Produce and Fetch requests.
#include "tools/bench/workloads/broker_callers.h"

#include <algorithm>
#include <span>
#include <utility>

#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/protocol/messages/produce.h"
#include "tools/common/interrupt.h"

namespace oncelog::tools::bench {
namespace {

// Version 13 of each names its topics by id.
constexpr BenchApi kProduceApi{broker::kProduceKey, 3, 7, 12};
constexpr BenchApi kFetchApi{1, 4, 11, 12};

Status require_no_interrupt() {
  return pending_interrupt() == 0 ? Status() : make_error(ErrorCode::kIo, "interrupted");
}

}  // namespace

Status BrokerSender::run() {
  ONCELOG_TRY(require_no_interrupt());
  broker::ProduceRequest request;
  request.timeout_ms = 30'000;
  const auto partition = static_cast<std::int32_t>(ready_.log);
  request.topics = {{topic_.name, {{partition, {ready_.bytes.mutable_bytes(), {}}}}}};
  ONCELOG_TRY_ASSIGN(const auto response, topic_.versions.call<broker::ProduceResponse>(
                                              client_, kProduceApi, std::move(request)));
  return topic_.check_partition("produce to", response);
}

BrokerReader::BrokerReader(broker::Client& client, const BrokerTopic& topic,
                           const std::vector<PartitionRange>& ranges, std::size_t caller)
    : client_(client), topic_(topic), ranges_(ranges), next_range_(caller % ranges.size()) {
  for (const PartitionRange& range : ranges)
    offsets_.push_back(range.begin);
}

Status BrokerReader::run() {
  ONCELOG_TRY(require_no_interrupt());
  const std::size_t index = std::exchange(next_range_, (next_range_ + 1) % ranges_.size());
  Offset& offset = offsets_[index];
  broker::FetchPartitionsRequest request;
  request.topics = {
      {topic_.name, {{ranges_[index].partition, kNoLeaderEpoch, offset, kNoOffset, kFetchBytes}}}};
  ONCELOG_TRY_ASSIGN(const auto response, topic_.versions.call<broker::FetchPartitionsResponse>(
                                              client_, kFetchApi, std::move(request)));
  ONCELOG_TRY(topic_.check("fetch from", response.error));
  ONCELOG_TRY(topic_.check_partition("fetch from", response));
  const auto& partition = response.topics[0].partitions[0];
  const std::span<const std::byte> records = partition.records.bytes;
  ++fetches_;
  bytes_ += std::ssize(records);
  for (std::span<const std::byte> rest = records; !rest.empty();) {
    const Result<RecordBatchView> batch = RecordBatchView::parse(rest);
    // Kafka truncates the last batch at the size limit, but never the first.
    if (!batch.ok() && rest.size() < records.size()) break;
    ONCELOG_TRY(batch);
    offset = batch->header().next_offset();
    rest = rest.subspan(batch->bytes().size());
  }
  if (records.empty() || offset >= partition.high_watermark)
    offset = std::max(partition.log_start, ranges_[index].begin);  // version 4 has no log start
  return {};
}

}  // namespace oncelog::tools::bench
