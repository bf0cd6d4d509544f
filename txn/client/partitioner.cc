// Partitions by key as Kafka's Java client does, and otherwise in turns.
#include "txn/client/partitioner.h"

#include "txn/client/record_accumulator.h"

namespace oncelog {

std::uint32_t kafka_key_hash(std::string_view key) {
  constexpr std::uint32_t kSeed = 0x9747b28c;
  constexpr std::uint32_t kFactor = 0x5bd1e995;
  const auto little_endian = [](std::string_view bytes) {
    std::uint32_t word = 0;
#pragma GCC unroll 4
    for (std::size_t i = 0; i < bytes.size(); ++i)
      word |= std::uint32_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
    return word;
  };
  std::uint32_t hash = kSeed ^ static_cast<std::uint32_t>(key.size());
  for (; key.size() >= 4; key.remove_prefix(4)) {
    const std::uint32_t word = little_endian({key.data(), 4}) * kFactor;
    hash = (hash * kFactor) ^ ((word ^ (word >> 24)) * kFactor);
  }
  if (!key.empty()) hash = (hash ^ little_endian(key)) * kFactor;
  hash = (hash ^ (hash >> 13)) * kFactor;
  return hash ^ (hash >> 15);
}

std::int32_t Partitioner::choose(std::string_view topic, std::int32_t count,
                                 const RecordInput& record, const ProducerIdentity& producer) {
  constexpr std::size_t kTopicsMax = 4096;
  const auto reduce = [count](std::uint32_t number) {
    return static_cast<std::int32_t>(number & 0x7fff'ffffU) % count;
  };
  if (count == 1) return 0;
  if (record.key) return reduce(kafka_key_hash(*record.key));
  auto found = turns_.find(topic);
  if (found == turns_.end()) {
    if (turns_.size() >= kTopicsMax) turns_.clear();
    const std::uint32_t first =
        kafka_key_hash(std::to_string(producer.id + producer.epoch)) + topics_seen_++;
    found = turns_.emplace(topic, Turn{first}).first;
  }
  Turn& turn = found->second;
  if (turn.bytes >= batch_bytes_) turn = {turn.number + 1};
  turn.bytes += encoded_bytes_max(record);
  return reduce(turn.number);
}

void Partitioner::take_back(std::string_view topic, std::int32_t count, const RecordInput& record) {
  if (count > 1 && !record.key) turns_.find(topic)->second.bytes -= encoded_bytes_max(record);
}

}  // namespace oncelog
