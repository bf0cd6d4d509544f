// Adapts librdkafka's producer and its simple consumer, which needs no group.
#include "tools/bench/e2e/kafka_endpoint.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <random>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include "tools/common/kafka_client/admin.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using kafka_client::Owned;
using kafka_client::rd;

/// The settings that determine latency. Each report lists them.
Properties producer_tuning() {
  return {{"acks", "all"},
          {"enable.idempotence", "true"},
          {"linger.ms", "0"},
          {"retry.backoff.ms", "1"},
          {"socket.nagle.disable", "true"}};
}

Properties consumer_tuning() {
  return {{"fetch.min.bytes", "1"}, {"fetch.wait.max.ms", "500"}, {"fetch.error.backoff.ms", "10"}};
}

class KafkaSender final : public RecordSender {
 public:
  KafkaSender(kafka_client::Client client, bool transactional)
      : client_(std::move(client)), transactional_(transactional) {}

  static void on_delivery(rd_kafka_t* /*client*/, const rd_kafka_message_t* message,
                          void* /*opaque*/) {
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR)
      static_cast<KafkaSender*>(message->_private)->delivery_error_ = message->err;
  }

  Status start(const std::string& topic) {
    ONCELOG_TRY_ASSIGN(topic_, client_.topic(topic));
    if (!transactional_) return {};
    return client_.check("initialize transactions",
                         rd().rd_kafka_init_transactions(client_.get(), client_.timeout_ms()));
  }

  Status begin_group() override {
    if (!transactional_) return {};
    return client_.check("begin a transaction", rd().rd_kafka_begin_transaction(client_.get()));
  }

  Status send(std::int32_t partition, std::string_view value) override {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): each used member is set below.
    std::array<rd_kafka_vu_t, 5> fields;
    fields[0].vtype = RD_KAFKA_VTYPE_RKT;
    fields[0].u.rkt = topic_.get();
    fields[1].vtype = RD_KAFKA_VTYPE_PARTITION;
    fields[1].u.i32 = partition;
    fields[2].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
    fields[2].u.i = RD_KAFKA_MSG_F_COPY;
    fields[3].vtype = RD_KAFKA_VTYPE_OPAQUE;
    fields[3].u.ptr = this;
    fields[4].vtype = RD_KAFKA_VTYPE_VALUE;
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): librdkafka only copies the value.
    fields[4].u.mem = {const_cast<char*>(value.data()), value.size()};
    while (rd_kafka_error_t* const error =
               rd().rd_kafka_produceva(client_.get(), fields.data(), fields.size())) {
      if (rd().rd_kafka_error_code(error) != RD_KAFKA_RESP_ERR__QUEUE_FULL)
        return client_.check("produce", error);
      rd().rd_kafka_error_destroy(error);
      ONCELOG_TRY(poll_deliveries(1));
    }
    return {};
  }

  Status end_group() override {
    if (transactional_) {
      ONCELOG_TRY(client_.check("commit a transaction", rd().rd_kafka_commit_transaction(
                                                            client_.get(), client_.timeout_ms())));
    }
    return poll_deliveries(0);
  }

  Status flush() override {
    const auto flushed = rd().rd_kafka_flush(client_.get(), client_.timeout_ms());
    ONCELOG_TRY(poll_deliveries(0));
    return client_.check("produce", flushed);
  }

 private:
  Status poll_deliveries(int timeout_ms) {
    rd().rd_kafka_poll(client_.get(), timeout_ms);
    return client_.check("produce", delivery_error_);
  }

  rd_kafka_resp_err_t delivery_error_ = RD_KAFKA_RESP_ERR_NO_ERROR;
  kafka_client::Client client_;
  Owned<rd_kafka_topic_t> topic_{nullptr, nullptr};
  bool transactional_;
};

class KafkaReceiver final : public RecordReceiver {
 public:
  explicit KafkaReceiver(kafka_client::Client client)
      : client_(std::move(client)),
        queue_(rd().rd_kafka_queue_new(client_.get()), rd().rd_kafka_queue_destroy) {}
  KafkaReceiver(const KafkaReceiver&) = delete;
  KafkaReceiver& operator=(const KafkaReceiver&) = delete;
  ~KafkaReceiver() override {
    for (std::int32_t partition = 0; partition < started_; ++partition)
      rd().rd_kafka_consume_stop(topic_.get(), partition);
  }

  Status start(const TopicShape& topic, std::int64_t offset) {
    ONCELOG_TRY_ASSIGN(topic_, client_.topic(topic.name));
    for (; started_ < topic.partitions; ++started_) {
      if (rd().rd_kafka_consume_start_queue(topic_.get(), started_, offset, queue_.get()) != 0)
        return client_.check("consume", rd().rd_kafka_last_error());
    }
    return {};
  }

  Status poll(int timeout_ms, const Visitor& visit) override {
    visit_ = &visit;
    rd().rd_kafka_consume_callback_queue(queue_.get(), timeout_ms, on_message, this);
    visit_ = nullptr;
    return status_;
  }

 private:
  static void on_message(rd_kafka_message_t* message, void* opaque) {
    KafkaReceiver& self = *static_cast<KafkaReceiver*>(opaque);
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      (*self.visit_)({static_cast<const char*>(message->payload), message->len});
      return;
    }
    // librdkafka retries after a transient error, and the caller has a timeout.
    Status failure = self.client_.check("consume", message->err);
    if (failure.error().code != ErrorCode::kBusy) self.status_ = std::move(failure);
  }

  kafka_client::Client client_;
  Owned<rd_kafka_topic_t> topic_{nullptr, nullptr};
  Owned<rd_kafka_queue_t> queue_;
  std::int32_t started_ = 0;
  const Visitor* visit_ = nullptr;
  Status status_;
};

Status delete_topic(const kafka_client::Client& client, const std::string& name) {
  const std::string action = text("delete topic {}", name);
  const Owned<rd_kafka_queue_t> queue(rd().rd_kafka_queue_new(client.get()),
                                      rd().rd_kafka_queue_destroy);
  rd_kafka_DeleteTopic_t* topic = rd().rd_kafka_DeleteTopic_new(name.c_str());
  rd().rd_kafka_DeleteTopics(client.get(), &topic, 1, nullptr, queue.get());
  rd().rd_kafka_DeleteTopic_destroy(topic);
  const Owned<rd_kafka_event_t> response(rd().rd_kafka_queue_poll(queue.get(), client.timeout_ms()),
                                         rd().rd_kafka_event_destroy);
  if (!response) return client.check(action, RD_KAFKA_RESP_ERR__TIMED_OUT);
  ONCELOG_TRY(client.check(action, rd().rd_kafka_event_error(response.get())));
  std::size_t count = 0;
  const auto** const results = rd().rd_kafka_DeleteTopics_result_topics(response.get(), &count);
  return client.check(action, count == 1 ? rd().rd_kafka_topic_result_error(results[0])
                                         : RD_KAFKA_RESP_ERR__BAD_MSG);
}

class KafkaEndpoint final : public Endpoint {
 public:
  KafkaEndpoint(BrokerSettings settings, std::unique_ptr<ServeProcess> process,
                kafka_client::Client admin)
      : process_(std::move(process)), settings_(std::move(settings)), admin_(std::move(admin)) {}

  Status create_topic(const TopicShape& topic) override {
    if (settings_.uses_existing_topic) return check_empty(topic);
    ONCELOG_TRY(kafka_client::create_topic(
        admin_,
        {.name = topic.name, .partitions = topic.partitions, .config = settings_.topic_config},
        false));
    created_.push_back(topic.name);
    return kafka_client::retry_while_busy(admin_.timeout_ms(),
                                          [&] { return first_leader(topic).status(); });
  }

  Result<std::unique_ptr<RecordSender>> open_sender(const TopicShape& topic) override {
    Properties defaults = producer_tuning();
    defaults.insert({{"client.id", "oncelog-bench"},
                     {"queue.buffering.max.kbytes", "32768"},
                     {"message.timeout.ms", text("{}", admin_.timeout_ms())}});
    if (topic.transactional) {
      std::random_device random;  // so that no other producer is fenced
      defaults.insert({{"transactional.id", text("oncelog-bench-{:08x}{:08x}", random(), random())},
                       {"transaction.timeout.ms", text("{}", admin_.timeout_ms() + 60'000)}});
    }
    ONCELOG_TRY_ASSIGN(kafka_client::Client client,
                       kafka_client::Client::open(RD_KAFKA_PRODUCER, settings_.connection, defaults,
                                                  KafkaSender::on_delivery));
    auto sender = std::make_unique<KafkaSender>(std::move(client), topic.transactional);
    ONCELOG_TRY(sender->start(topic.name));
    return std::unique_ptr<RecordSender>(std::move(sender));
  }

  Result<std::unique_ptr<RecordReceiver>> open_receiver(const TopicShape& topic) override {
    Properties defaults = consumer_tuning();
    // librdkafka 2.0 stops fetching for a second when its queue is full, so the limits are high.
    defaults.insert(
        {{"client.id", "oncelog-bench"},
         {"isolation.level", topic.transactional ? "read_committed" : "read_uncommitted"},
         {"enable.auto.offset.store", "false"},
         {"auto.commit.enable", "false"},
         {"auto.offset.reset", "error"},
         {"queued.min.messages", "2000000"},
         {"queued.max.messages.kbytes", "524288"}});
    ONCELOG_TRY_ASSIGN(
        kafka_client::Client client,
        kafka_client::Client::open(RD_KAFKA_CONSUMER, settings_.connection, defaults));
    auto receiver = std::make_unique<KafkaReceiver>(std::move(client));
    ONCELOG_TRY(
        receiver->start(topic, settings_.uses_existing_topic ? RD_KAFKA_OFFSET_BEGINNING : 0));
    return std::unique_ptr<RecordReceiver>(std::move(receiver));
  }

  std::string describe(const TopicShape& topic) override {
    std::string out =
        text("{} at {}", process_ ? "oncelog serve" : "broker", settings_.connection.brokers);
    // oncelog flushes for acks=all whatever flush.messages is.
    if (process_) return out + "; flushes before it acknowledges acks=all";
    const auto config = kafka_client::describe_topic(admin_, topic.name);
    if (!config.ok()) return out + "; its topic configuration is not readable";
    for (const char* const name : {"flush.messages", "flush.ms", "min.insync.replicas"}) {
      const std::string value = value_of(config->effective, name);
      if (value.empty()) continue;
      out += text("; {}={}", name, value == "9223372036854775807" ? "unlimited" : value);
    }
    return out;
  }

  /// A generated name is unique, so a directory of that name here belongs to this broker.
  std::string partition_directory(const TopicShape& topic) override {
    if (settings_.uses_existing_topic) return {};
    const Result<std::int32_t> leader = first_leader(topic);
    if (!leader.ok()) return {};
    const auto config = kafka_client::describe_broker(admin_, *leader);
    if (!config.ok()) return {};
    std::istringstream directories(text("{},{}", value_of(config->effective, "log.dirs"),
                                        value_of(config->effective, "log.dir")));
    for (std::string directory; std::getline(directories, directory, ',');) {
      std::string path = text("{}/{}-0", directory, topic.name);
      std::error_code error;
      if (!directory.empty() && std::filesystem::is_directory(path, error)) return path;
    }
    return {};
  }

  Status settle() override { return {}; }

  Status close() override {
    if (process_) return {};  // its whole directory is removed
    Status first_failure;
    for (const std::string& name : std::exchange(created_, {})) {
      Status deleted = delete_topic(admin_, name);
      if (first_failure.ok()) first_failure = std::move(deleted);
    }
    return first_failure;
  }

 private:
  /// Lists all topics, because a request for one could create it.
  Status check_empty(const TopicShape& topic) const {
    const auto refuse = [&topic](const std::string& reason) {
      return make_error(ErrorCode::kInvalidArgument, text("topic {} {}", topic.name, reason));
    };
    // With read_committed, an open transaction would hide its records.
    ONCELOG_TRY_ASSIGN(const kafka_client::Client client,
                       kafka_client::Client::open(RD_KAFKA_CONSUMER, settings_.connection,
                                                  {{"client.id", "oncelog-bench"},
                                                   {"isolation.level", "read_uncommitted"}}));
    ONCELOG_TRY_ASSIGN(const kafka_client::ClusterLayout layout, client.layout());
    const auto found = layout.leaders.find(topic.name);
    if (found == layout.leaders.end()) return refuse("does not exist; create it, or omit --topic");
    if (std::ssize(found->second) < topic.partitions) {
      return refuse(text("has only {}, but --partitions is {}",
                         count_text(found->second.size(), "partition"), topic.partitions));
    }
    for (std::int32_t partition = 0; partition < std::ssize(found->second); ++partition) {
      std::int64_t start = 0;
      std::int64_t end = 0;
      ONCELOG_TRY(client.check(
          text("list the offsets of {}-{}", topic.name, partition),
          rd().rd_kafka_query_watermark_offsets(client.get(), topic.name.c_str(), partition, &start,
                                                &end, client.timeout_ms())));
      if (start < end)
        return refuse(text("must be empty, but partition {} has the offsets {} to {}", partition,
                           start, end - 1));
    }
    return {};
  }

  /// The leader of partition 0. kBusy until every partition has one.
  Result<std::int32_t> first_leader(const TopicShape& topic) const {
    ONCELOG_TRY_ASSIGN(const kafka_client::ClusterLayout layout, admin_.layout());
    const auto found = layout.leaders.find(topic.name);
    if (found == layout.leaders.end() || std::ranges::count(found->second, -1) > 0)
      return make_error(ErrorCode::kBusy, text("a partition of {} has no leader", topic.name));
    return found->second.front();
  }

  std::unique_ptr<ServeProcess> process_;  // outlives the client
  BrokerSettings settings_;
  kafka_client::Client admin_;
  std::vector<std::string> created_;
};

}  // namespace

Status check_benchmark_properties(const Properties& properties) {
  for (const char* const name :
       {"bootstrap.servers", "metadata.broker.list", "transactional.id", "isolation.level",
        "enable.partition.eof", "delivery.report.only.error"}) {
    if (!properties.contains(name)) continue;
    return make_error(ErrorCode::kInvalidArgument,
                      text("the property {} is set by the benchmark and cannot be changed", name));
  }
  return {};
}

std::string client_settings_text(const Properties& overrides) {
  Properties all = overrides;
  all.merge(producer_tuning());
  all.merge(consumer_tuning());
  std::string out = "librdkafka";
  for (const auto& [name, value] : all) {
    const bool hidden = name.starts_with("sasl.") || name.starts_with("ssl");
    out += text(", {}={}", name, hidden ? "(hidden)" : value);
  }
  return out;
}

Result<std::unique_ptr<Endpoint>> open_kafka_endpoint(BrokerSettings settings,
                                                      std::unique_ptr<ServeProcess> process) {
  if (!kafka_client::load_rdkafka().ok()) {
    return make_error(ErrorCode::kUnsupported,
                      "measuring a broker needs librdkafka 2.0 or later (Debian and Ubuntu: apt "
                      "install librdkafka1)");
  }
  ONCELOG_TRY_ASSIGN(kafka_client::Client admin,
                     kafka_client::Client::open(RD_KAFKA_PRODUCER, settings.connection,
                                                {{"client.id", "oncelog-bench"}}));
  ONCELOG_TRY(admin.layout());
  return std::unique_ptr<Endpoint>(
      std::make_unique<KafkaEndpoint>(std::move(settings), std::move(process), std::move(admin)));
}

}  // namespace oncelog::tools::bench
