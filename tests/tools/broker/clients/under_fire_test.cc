// Exactly once with a real client while the broker is killed again and again.
//
// One thread writes numbers, one copies them in transactions that carry its group's offsets, and
// the test ends the broker by SIGKILL at random moments. In the end kafkajs reads the copies.
// ONCELOG_FIRE_S sets a minimum duration in seconds, for longer runs.
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <memory>
#include <random>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/waiting.h"
#include "tests/tools/broker/clients/rdkafka_client.h"
#include "tests/tools/broker/clients/running_broker.h"

namespace oncelog::tools {
namespace {

constexpr int kTriesMax = 100;
constexpr int kKillsMin = 12;

/// Asks again as long as librdkafka says that it helps.
Outcome settle(const std::function<Outcome()>& call) {
  Outcome outcome;
  for (int i = 0; i < kTriesMax; ++i) {
    outcome = call();
    if (outcome.ok || !outcome.retriable) break;
  }
  return outcome;
}

/// Writes 0, 1, 2, ... until it is told to stop.
class Writer {
 public:
  explicit Writer(const std::string& broker)
      : producer_(broker, {{"enable.idempotence", "true"}, {"message.timeout.ms", "0"}}),
        thread_([this] { run(); }) {}
  /// How many numbers were written. Everything that was sent is acknowledged then.
  int stop() {
    stopped_ = true;
    thread_.join();
    return written_;
  }
  const std::string& trouble() const { return trouble_; }

 private:
  void run() {
    while (!stopped_ && trouble_.empty()) {
      for (int i = 0; i < 20; ++i)
        note(producer_.send("numbers", std::to_string(written_++)));
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    note(producer_.flush());
  }
  void note(const Outcome& outcome) {
    if (!outcome.ok) trouble_ = outcome.text;
  }

  RdProducer producer_;
  std::atomic<bool> stopped_ = false;
  int written_ = 0;
  std::string trouble_;
  std::thread thread_;
};

/// Copies numbers to another topic, each once, whatever happens.
class Copier {
 public:
  explicit Copier(std::string broker) : broker_(std::move(broker)), thread_([this] { run(); }) {}
  /// Returns when all numbers are copied.
  void finish() {
    finishing_ = true;
    thread_.join();
  }
  int transactions() const { return transactions_; }
  int aborted() const { return aborted_; }
  int instances() const { return instances_; }

 private:
  /// What librdkafka does not mend by itself, a new instance does, as a restarted process would.
  void run() {
    while (!finished_) {
      ++instances_;
      RdConsumer consumer(broker_, {{"group.id", "copiers"}, {"session.timeout.ms", "10000"}});
      consumer.subscribe("numbers");
      RdProducer producer(broker_, {{"transactional.id", "copier"}});
      if (!settle([&] { return producer.init(); }).ok) continue;
      while (!finished_ && step(consumer, producer)) {
      }
    }
  }
  /// One transaction. False: these two clients are of no more use.
  bool step(RdConsumer& consumer, RdProducer& producer) {
    const std::vector<Message> read = consumer.read(300, 200);
    if (read.empty()) {
      finished_ = finishing_ && has_read_all(consumer);
      return true;
    }
    Outcome outcome = producer.begin();
    for (const Message& message : read) {
      if (outcome.ok) outcome = producer.send("copies", message.value);
    }
    if (outcome.ok) outcome = settle([&] { return producer.send_offsets(consumer, read); });
    if (outcome.ok) outcome = settle([&] { return producer.commit(); });
    ++transactions_;
    if (outcome.ok) return true;
    ++aborted_;
    if (outcome.fatal || !outcome.abortable) return false;
    return settle([&] { return producer.abort(); }).ok && consumer.rewind().ok;
  }
  static bool has_read_all(RdConsumer& consumer) {
    std::vector<RdKafka::TopicPartition*> places;
    bool all = consumer.handle().assignment(places) == RdKafka::ERR_NO_ERROR &&
               places.size() == 3 &&
               consumer.handle().committed(places, 10'000) == RdKafka::ERR_NO_ERROR;
    for (const RdKafka::TopicPartition* const place : places) {
      std::int64_t low = 0;
      std::int64_t high = -1;
      all = all &&
            consumer.handle().query_watermark_offsets(place->topic(), place->partition(), &low,
                                                      &high, 10'000) == RdKafka::ERR_NO_ERROR &&
            std::max<std::int64_t>(place->offset(), 0) == high;
    }
    RdKafka::TopicPartition::destroy(places);
    return all;
  }

  const std::string broker_;
  std::atomic<bool> finishing_ = false;
  bool finished_ = false;
  std::atomic<int> transactions_ = 0;
  int aborted_ = 0;
  int instances_ = 0;
  std::thread thread_;
};

TEST(UnderFire, EachRecordIsCopiedOnceWhileTheBrokerIsKilled) {
  if (!has_kafkajs()) GTEST_SKIP() << kNoKafkajs;
  const char* const wanted = std::getenv("ONCELOG_FIRE_S");
  const std::chrono::seconds duration(wanted != nullptr ? std::stoi(wanted) : 0);
  const unsigned seed = std::random_device{}();
  std::cout << "seed " << seed << '\n';
  std::mt19937 random(seed);
  RunningBroker broker("--partitions 3");
  Writer writer(broker.address());
  Copier copier(broker.address());

  int kills = 0;
  const auto end = std::chrono::steady_clock::now() + duration;
  while (kills < kKillsMin || std::chrono::steady_clock::now() < end) {
    // Every second kill waits until the copier is at work again; the others may hit its recovery.
    if (kills % 2 == 0) {
      const int before = copier.transactions();
      EXPECT_TRUE(test::eventually([&] { return copier.transactions() > before; }));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(random() % 500));
    broker.kill();
    broker.start();
    ++kills;
  }
  const int written = writer.stop();
  copier.finish();

  EXPECT_EQ(writer.trouble(), "");
  ASSERT_EQ(run_kafkajs("end " + broker.address() + " copies END").exit_code, 0);
  const Output copies = run_kafkajs("consume " + broker.address() + " copies committed END");
  ASSERT_EQ(copies.exit_code, 0) << copies.text;
  std::vector<int> count(static_cast<std::size_t>(written), 0);
  std::istringstream lines(copies.text);
  for (std::string line; std::getline(lines, line);)
    ++count.at(static_cast<std::size_t>(std::stoi(line)));
  for (int number = 0; number < written; ++number)
    EXPECT_EQ(count[static_cast<std::size_t>(number)], 1) << "number " << number;
  std::cout << written << " numbers, " << kills << " kills, " << copier.transactions()
            << " transactions, " << copier.aborted() << " failed, " << copier.instances()
            << " instances\n";
}

}  // namespace
}  // namespace oncelog::tools
