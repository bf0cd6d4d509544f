// librdkafka's C++ interface, without its raw pointers.
#include "tests/tools/broker/clients/rdkafka_client.h"

#include <algorithm>
#include <utility>

#include <gtest/gtest.h>

#include "tests/support/waiting.h"

namespace oncelog::tools {
namespace {

std::unique_ptr<RdKafka::Conf> configuration(const std::string& broker, Settings settings) {
  std::unique_ptr<RdKafka::Conf> conf(RdKafka::Conf::create(RdKafka::Conf::CONF_GLOBAL));
  settings.emplace("bootstrap.servers", broker);
  settings.emplace("reconnect.backoff.ms", "20");
  settings.emplace("reconnect.backoff.max.ms", "200");
  settings.emplace("retry.backoff.ms", "20");
  settings.emplace("log_level", "2");  // a broker that was killed is no news here
  for (const auto& [name, value] : settings) {
    std::string why;
    EXPECT_EQ(conf->set(name, value, why), RdKafka::Conf::CONF_OK) << why;
  }
  return conf;
}

/// Partitions with the rest of what librdkafka wants to know of them.
class Places {
 public:
  ~Places() { RdKafka::TopicPartition::destroy(places_); }
  Places() = default;
  Places(const Places&) = delete;
  Places& operator=(const Places&) = delete;
  std::vector<RdKafka::TopicPartition*>& get() { return places_; }

 private:
  std::vector<RdKafka::TopicPartition*> places_;
};

}  // namespace

Outcome::Outcome(RdKafka::Error* error) {
  const std::unique_ptr<RdKafka::Error> owner(error);
  if (!owner) return;
  ok = false;
  text = owner->name() + ": " + owner->str();
  fatal = owner->is_fatal();
  abortable = owner->txn_requires_abort();
  retriable = owner->is_retriable();
}

Outcome::Outcome(RdKafka::ErrorCode code) : ok(code == RdKafka::ERR_NO_ERROR) {
  if (!ok) text = RdKafka::err2str(code);
}

RdConsumer::RdConsumer(const std::string& broker, const Settings& settings) {
  Settings all = settings;
  all.emplace("group.id", "group");
  all.emplace("auto.offset.reset", "earliest");
  all.emplace("enable.auto.commit", "false");
  all.emplace("fetch.wait.max.ms", "50");
  all.emplace("heartbeat.interval.ms", "500");
  std::string why;
  consumer_.reset(RdKafka::KafkaConsumer::create(configuration(broker, all).get(), why));
  EXPECT_NE(consumer_, nullptr) << why;
}

RdConsumer::~RdConsumer() {
  consumer_->close();
}

void RdConsumer::subscribe(const std::string& topic) {
  EXPECT_EQ(consumer_->subscribe({topic}), RdKafka::ERR_NO_ERROR);
}

std::vector<Message> RdConsumer::read(std::size_t count, int quiet_ms) {
  std::vector<Message> out;
  while (out.size() < count) {
    const std::unique_ptr<RdKafka::Message> message(consumer_->consume(quiet_ms));
    if (message->err() == RdKafka::ERR__TIMED_OUT) break;
    if (message->err() != RdKafka::ERR_NO_ERROR) continue;  // it goes on by itself
    const auto* const payload = static_cast<const char*>(message->payload());
    out.push_back({message->topic_name(), message->partition(), message->offset(),
                   payload == nullptr ? std::string() : std::string(payload, message->len())});
  }
  return out;
}

std::size_t RdConsumer::assigned() {
  Places places;
  consumer_->assignment(places.get());
  return places.get().size();
}

Outcome RdConsumer::rewind() {
  Places places;
  RdKafka::ErrorCode code = consumer_->assignment(places.get());
  if (code == RdKafka::ERR_NO_ERROR && !places.get().empty())
    code = consumer_->committed(places.get(), test::kHangMs);
  for (RdKafka::TopicPartition* const place : places.get()) {
    if (code != RdKafka::ERR_NO_ERROR) break;
    if (place->offset() < 0) place->set_offset(RdKafka::Topic::OFFSET_BEGINNING);
    code = consumer_->seek(*place, test::kHangMs);
  }
  return Outcome(code);
}

RdProducer::RdProducer(const std::string& broker, const Settings& settings) {
  Settings all = settings;
  all.emplace("linger.ms", "1");
  std::string why;
  producer_.reset(RdKafka::Producer::create(configuration(broker, all).get(), why));
  EXPECT_NE(producer_, nullptr) << why;
}

Outcome RdProducer::send(const std::string& topic, const std::string& value,
                         std::int32_t partition) {
  while (true) {
    std::string copy = value;
    const RdKafka::ErrorCode code =
        producer_->produce(topic, partition < 0 ? RdKafka::Topic::PARTITION_UA : partition,
                           RdKafka::Producer::RK_MSG_COPY, copy.data(), copy.size(), value.data(),
                           value.size(), 0, nullptr);
    producer_->poll(code == RdKafka::ERR__QUEUE_FULL ? 100 : 0);
    if (code != RdKafka::ERR__QUEUE_FULL) return Outcome(code);
  }
}

Outcome RdProducer::flush(int timeout_ms) {
  return Outcome(producer_->flush(timeout_ms));
}
Outcome RdProducer::init() {
  return Outcome(producer_->init_transactions(test::kHangMs));
}
Outcome RdProducer::begin() {
  return Outcome(producer_->begin_transaction());
}
Outcome RdProducer::commit() {
  return Outcome(producer_->commit_transaction(test::kHangMs));
}
Outcome RdProducer::abort() {
  return Outcome(producer_->abort_transaction(test::kHangMs));
}

Outcome RdProducer::send_offsets(RdConsumer& consumer, const std::vector<Message>& read) {
  std::map<std::pair<std::string, std::int32_t>, std::int64_t> next;
  for (const Message& message : read)
    next[{message.topic, message.partition}] = message.offset + 1;
  Places places;
  for (const auto& [partition, offset] : next)
    places.get().push_back(
        RdKafka::TopicPartition::create(partition.first, partition.second, offset));
  const std::unique_ptr<RdKafka::ConsumerGroupMetadata> group(consumer.handle().groupMetadata());
  return Outcome(producer_->send_offsets_to_transaction(places.get(), group.get(), test::kHangMs));
}

}  // namespace oncelog::tools
