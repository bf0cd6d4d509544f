// librdkafka with results that say what went wrong, for the tests.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <librdkafka/rdkafkacpp.h>

#include "tests/support/waiting.h"

namespace oncelog::tools {

using Settings = std::map<std::string, std::string>;

/// An answer of librdkafka. Fine when there is no error.
struct Outcome {
  Outcome() = default;
  /// Takes the error, which may be null.
  explicit Outcome(RdKafka::Error* error);
  explicit Outcome(RdKafka::ErrorCode code);

  bool ok = true;
  std::string text = {};
  bool fatal = false;      ///< this producer is of no more use
  bool abortable = false;  ///< the transaction has to be aborted
  bool retriable = false;
};

struct Message {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::string value;
};

class RdConsumer {
 public:
  RdConsumer(const std::string& broker, const Settings& settings);
  ~RdConsumer();
  RdConsumer(const RdConsumer&) = delete;
  RdConsumer& operator=(const RdConsumer&) = delete;

  void subscribe(const std::string& topic);
  /// Messages until `count` are there or `quiet_ms` pass without one.
  std::vector<Message> read(std::size_t count, int quiet_ms);
  /// Goes back to what the group has committed.
  Outcome rewind();
  /// How many partitions it reads.
  std::size_t assigned();
  RdKafka::KafkaConsumer& handle() { return *consumer_; }

 private:
  std::unique_ptr<RdKafka::KafkaConsumer> consumer_;
};

class RdProducer {
 public:
  RdProducer(const std::string& broker, const Settings& settings);
  RdProducer(const RdProducer&) = delete;
  RdProducer& operator=(const RdProducer&) = delete;
  ~RdProducer() = default;

  /// Waits for room in the queue. `partition` -1: by the key.
  Outcome send(const std::string& topic, const std::string& value, std::int32_t partition = -1);
  Outcome flush(int timeout_ms = test::kHangMs);
  Outcome init();
  Outcome begin();
  /// Where the consumer goes on, as part of the transaction: behind `read`.
  Outcome send_offsets(RdConsumer& consumer, const std::vector<Message>& read);
  Outcome commit();
  Outcome abort();

 private:
  std::unique_ptr<RdKafka::Producer> producer_;
};

}  // namespace oncelog::tools
