// Chooses the partition of a record that is sent to a topic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "oncelog/record_batch.h"

namespace oncelog {

/// MurmurHash2 with the seed of Kafka's Java client.
std::uint32_t kafka_key_hash(std::string_view key);

class Partitioner {
 public:
  /// Records without a key move on to the next partition after `batch_bytes`.
  explicit Partitioner(std::size_t batch_bytes) : batch_bytes_(batch_bytes) {}

  /// `producer` selects the first partition for records without a key, so that short runs do not
  /// all use the same one. REQUIRES: `count` > 0.
  std::int32_t choose(std::string_view topic, std::int32_t count, const RecordInput& record,
                      const ProducerIdentity& producer);
  /// Undoes the last `choose`, which had these arguments, because its record was not sent.
  void take_back(std::string_view topic, std::int32_t count, const RecordInput& record);

 private:
  struct Turn {
    std::uint32_t number = 0;
    std::size_t bytes = 0;
  };

  const std::size_t batch_bytes_;
  std::map<std::string, Turn, std::less<>> turns_;  // by topic
  std::uint32_t topics_seen_ = 0;
};

}  // namespace oncelog
