// Requests as the tests make them.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"

#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"
#include "tools/broker/handlers/records/handlers.h"

namespace oncelog::tools::broker {

inline constexpr std::int16_t kProduce = 0;
inline constexpr std::int16_t kFetch = 1;
inline constexpr std::int16_t kListOffsets = 2;
inline constexpr std::int16_t kMetadata = 3;
inline constexpr std::int16_t kCreateTopics = 19;
inline constexpr std::int16_t kDeleteTopics = 20;
inline constexpr std::int16_t kDeleteRecords = 21;
inline constexpr std::int16_t kInitProducerId = 22;
inline constexpr std::int16_t kOffsetForLeaderEpoch = 23;
inline constexpr std::int16_t kAddPartitionsToTxn = 24;
inline constexpr std::int16_t kEndTxn = 26;
inline constexpr std::int16_t kWriteTxnMarkers = 27;
inline constexpr std::int16_t kDescribeConfigs = 32;
inline constexpr std::int16_t kAlterConfigs = 33;
inline constexpr std::int16_t kCreatePartitions = 37;
inline constexpr std::int16_t kIncrementalAlterConfigs = 44;
inline constexpr std::int16_t kDescribeProducers = 61;
inline constexpr std::int16_t kDescribeTransactions = 65;
inline constexpr std::int16_t kListTransactions = 66;

/// A batch of one producer, one record for each value.
inline Buffer batch_of(const std::vector<std::string>& values, const RecordBatchOptions& how = {}) {
  RecordBatchBuilder builder(how);
  for (const std::string& value : values)
    builder.add({.timestamp_ms = SimClock::kStartMs, .key = "k", .value = value});
  return std::move(builder).finish();
}

/// `batch` outlives the request.
inline ProduceRequest produce_to(const std::string& topic, std::int32_t partition, Buffer& batch) {
  ProduceRequest request;
  request.topics = {{topic, {{partition, {batch.mutable_bytes(), {}}}}}};
  return request;
}

inline FetchPartitionsRequest fetch_from(const std::string& topic, Offset offset,
                                         std::int32_t wait_ms = 0) {
  FetchPartitionsRequest request;
  request.wait_ms_max = wait_ms;
  request.bytes_min = 1;
  request.topics = {{topic, {{0, kNoLeaderEpoch, offset, kNoOffset, 1 << 20}}}};
  return request;
}

inline void create_topic(SimClient& client, const std::string& name, std::int32_t partitions = 1) {
  CreateTopicsRequest request;
  request.topics = {{name, partitions, 1, {}, {}}};
  client.call<CreateTopicsResponse>(kCreateTopics, 4, request);
}

/// The values of a fetch's records, batch by batch.
inline std::vector<std::string> values_of(const FetchPartitionsResponse::Partition& partition) {
  std::vector<std::string> values;
  std::span<const std::byte> rest = partition.records.bytes;
  while (!rest.empty()) {
    const auto batch = RecordBatchView::parse(rest);
    if (!batch.ok()) return {"a broken batch"};
    const auto records = read_records(*batch);
    if (!records.ok()) return {"a broken record"};
    for (const RecordView& record : records->records) {
      if (batch->header().is_control() || !record.value) continue;
      values.emplace_back(reinterpret_cast<const char*>(record.value->data()),
                          record.value->size());
    }
    rest = rest.subspan(batch->bytes().size());
  }
  return values;
}

}  // namespace oncelog::tools::broker
