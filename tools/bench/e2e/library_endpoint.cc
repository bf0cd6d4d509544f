// Adapts the library's clients.
#include "tools/bench/e2e/library_endpoint.h"

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/io_files.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

std::vector<TopicPartition> partition_names(const TopicShape& topic) {
  std::vector<TopicPartition> names;
  names.reserve(static_cast<std::size_t>(topic.partitions));
  for (std::int32_t i = 0; i < topic.partitions; ++i)
    names.push_back({topic.name, i});
  return names;
}

class LibrarySender final : public RecordSender {
 public:
  LibrarySender(std::unique_ptr<Producer> producer, const TopicShape& topic)
      : producer_(std::move(producer)),
        names_(partition_names(topic)),
        transactional_(topic.transactional) {}

  Status begin_group() override { return transactional_ ? producer_->begin() : Status(); }
  Status send(std::int32_t partition, std::string_view value) override {
    return producer_->send(names_[static_cast<std::size_t>(partition)], {.value = value});
  }
  Status end_group() override { return transactional_ ? producer_->commit() : producer_->flush(); }
  Status flush() override { return {}; }  // `end_group` has waited

 private:
  std::unique_ptr<Producer> producer_;
  std::vector<TopicPartition> names_;
  bool transactional_;
};

class LibraryReceiver final : public RecordReceiver {
 public:
  explicit LibraryReceiver(std::unique_ptr<Consumer> consumer) : consumer_(std::move(consumer)) {}

  Status poll(int timeout_ms, const Visitor& visit) override {
    ONCELOG_TRY_ASSIGN(const std::span<const ConsumedRecord> records, consumer_->poll(timeout_ms));
    for (const ConsumedRecord& consumed : records) {
      const auto value = consumed.record.value.value_or(std::span<const std::byte>());
      visit({reinterpret_cast<const char*>(value.data()), value.size()});
    }
    return {};
  }

 private:
  std::unique_ptr<Consumer> consumer_;
};

class LibraryEndpoint final : public Endpoint {
 public:
  LibraryEndpoint(TemporaryDirectory directory, Backend backend, Durability durability,
                  int timeout_ms)
      : directory_(std::move(directory)),
        backend_(std::move(backend)),
        durability_(durability),
        timeout_ms_(timeout_ms) {}

  Status create_topic(const TopicShape& topic) override {
    ONCELOG_TRY_ASSIGN(const std::vector<std::shared_ptr<Log>> logs,
                       create_partitions(*backend_.store, topic.name, topic.partitions,
                                         {.durability = durability_}));
    logs_.insert(logs_.end(), logs.begin(), logs.end());
    return {};
  }

  Result<std::unique_ptr<RecordSender>> open_sender(const TopicShape& topic) override {
    ProducerOptions options;
    if (topic.transactional) options.transactional_id = topic.name;
    // A batch is sent when it is full or its group ends, never because of its age.
    options.batch_bytes = 900'000;
    options.linger_ms = 60'000;
    options.delivery_timeout_ms = timeout_ms_;
    ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend_, options));
    return std::unique_ptr<RecordSender>(
        std::make_unique<LibrarySender>(std::move(producer), topic));
  }

  Result<std::unique_ptr<RecordReceiver>> open_receiver(const TopicShape& topic) override {
    ConsumerOptions options;
    options.isolation =
        topic.transactional ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
    ONCELOG_TRY_ASSIGN(auto consumer, Consumer::open(backend_, partition_names(topic), options));
    return std::unique_ptr<RecordReceiver>(std::make_unique<LibraryReceiver>(std::move(consumer)));
  }

  std::string describe(const TopicShape& /*topic*/) override {
    return text("in process; I/O: {}", backend_.store->io_description());
  }

  std::string partition_directory(const TopicShape& topic) override {
    return text("{}/{}-0", directory_.path(), topic.name);
  }

  const Store* store() const override { return backend_.store.get(); }

  Status settle() override {
    for (const std::shared_ptr<Log>& log : logs_)
      ONCELOG_TRY(log->flush());
    return {};
  }

  Status close() override {
    ONCELOG_TRY(backend_.coordinator->close());
    return backend_.store->close();
  }

 private:
  TemporaryDirectory directory_;  // removed last
  Backend backend_;
  std::vector<std::shared_ptr<Log>> logs_;
  Durability durability_;
  int timeout_ms_;
};

}  // namespace

Result<std::unique_ptr<Endpoint>> open_library_endpoint(const std::string& parent,
                                                        CommitStrategy commit,
                                                        Durability durability, int timeout_ms) {
  raise_open_file_limit();
  ONCELOG_TRY_ASSIGN(TemporaryDirectory directory,
                     TemporaryDirectory::make_in(parent, "oncelog-bench"));
  Backend backend;
  ONCELOG_TRY_ASSIGN(backend.store,
                     Store::open({.data_dirs = {directory.path()}, .commit = commit}));
  ONCELOG_TRY_ASSIGN(backend.coordinator,
                     TransactionCoordinator::open(backend.store, {.partitions = 1}));
  return std::unique_ptr<Endpoint>(std::make_unique<LibraryEndpoint>(
      std::move(directory), std::move(backend), durability, timeout_ms));
}

}  // namespace oncelog::tools::bench
