// A system whose end-to-end latency is measured: the library or a broker.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "oncelog/result.h"
#include "oncelog/store.h"

namespace oncelog::tools::bench {

struct TopicShape {
  std::string name;
  std::int32_t partitions = 1;
  /// Written in transactions and read with read_committed; otherwise idempotent, read_uncommitted.
  bool transactional = false;
};

/// THREADS  one at a time.
class RecordSender {
 public:
  RecordSender() = default;
  RecordSender(const RecordSender&) = delete;
  RecordSender& operator=(const RecordSender&) = delete;
  virtual ~RecordSender() = default;

  /// Starts a group of records, which is one transaction on a transactional topic.
  virtual Status begin_group() = 0;
  /// Copies `value`. Blocks while the client's buffer is full.
  virtual Status send(std::int32_t partition, std::string_view value) = 0;
  /// Afterwards the group's records reach the consumer without further calls.
  virtual Status end_group() = 0;
  /// Waits until all records are acknowledged.
  virtual Status flush() = 0;
};

/// Reads all partitions of a topic from the start.
///
/// THREADS  one at a time.
class RecordReceiver {
 public:
  using Visitor = std::function<void(std::string_view value)>;

  RecordReceiver() = default;
  RecordReceiver(const RecordReceiver&) = delete;
  RecordReceiver& operator=(const RecordReceiver&) = delete;
  virtual ~RecordReceiver() = default;

  /// Waits up to `timeout_ms` for records, and visits those that are available.
  virtual Status poll(int timeout_ms, const Visitor& visit) = 0;
};

/// THREADS  one at a time. LIFETIME  outlives its senders and receivers.
class Endpoint {
 public:
  Endpoint() = default;
  Endpoint(const Endpoint&) = delete;
  Endpoint& operator=(const Endpoint&) = delete;
  virtual ~Endpoint() = default;

  /// Fails if the topic exists, so `close` never deletes other data. A broker that uses an
  /// existing topic only checks that it is empty.
  virtual Status create_topic(const TopicShape& topic) = 0;
  virtual Result<std::unique_ptr<RecordSender>> open_sender(const TopicShape& topic) = 0;
  virtual Result<std::unique_ptr<RecordReceiver>> open_receiver(const TopicShape& topic) = 0;
  /// The system and its settings, for the report.
  virtual std::string describe(const TopicShape& topic) = 0;
  /// The directory of the topic's first partition, or empty if it is not visible on this machine.
  virtual std::string partition_directory(const TopicShape& topic) = 0;
  /// Null unless the system runs in this process.
  virtual const Store* store() const { return nullptr; }
  /// Completes deferred writes, if the system offers a way to do so.
  virtual Status settle() = 0;
  /// Deletes the topics that were created.
  virtual Status close() = 0;
};

}  // namespace oncelog::tools::bench
