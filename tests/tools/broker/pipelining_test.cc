// Pipelined requests get one response each, in order, and observe the writes sent before them.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"

namespace oncelog::tools::broker {
namespace {

/// Sends random requests for its own topic and remembers the response that each must get.
class PipeliningClient {
 public:
  PipeliningClient(SimBroker& sim, std::uint64_t seed)
      : sim_(sim), client_(sim), random_(seed), topic_("t" + std::to_string(seed)) {
    create_topic(client_, topic_);
  }

  void run() {
    const std::uint64_t produce_percent = 20 + random_() % 80;
    for (std::size_t i = 0; i < 2 * Session::kRequestsMax; ++i) {
      if (random_() % 100 < produce_percent) {
        send_produce();
      } else {
        send_other();
      }
      std::uint64_t turns = random_() % 8 == 0 ? random_() % 10 : 0;
      sim_.run_until([&turns] { return turns-- == 0; });
    }
    sim_.run_until([this] { return client_.answer_count() >= checks_.size(); });
    sim_.run_for(10);
    ASSERT_EQ(client_.answer_count(), checks_.size());
    for (const auto& check : checks_)
      ASSERT_NO_FATAL_FAILURE(check());
    EXPECT_EQ(client_.faults(), "");
  }

 private:
  template <class Response, class Request, class Check>
  void expect(std::int16_t api, std::int16_t version, const Request& request, const Check& check) {
    const std::int32_t correlation = client_.send_request(api, version, request);
    checks_.emplace_back([this, api, version, correlation, check] {
      const auto response = client_.take_answer<Response>(api, version);
      ASSERT_EQ(client_.last_correlation(), correlation);
      check(response.topics.at(0));
    });
  }

  void send_produce() {
    const bool valid = random_() % 10 != 0;  // an unknown partition gets its response at once
    Buffer batch = batch_of({"v"});
    ProduceRequest request = produce_to(topic_, valid ? 0 : 9, batch);
    const Offset offset = valid ? end_++ : kNoOffset;
    if (valid) request.acks = static_cast<std::int16_t>(static_cast<int>(random_() % 3) - 1);
    if (request.acks == 0) {
      client_.send_request(kProduce, 7, request);
      return;
    }
    expect<ProduceResponse>(kProduce, 7, request, [offset](const auto& topic) {
      EXPECT_EQ(topic.partitions.at(0).base_offset, offset);
    });
  }

  /// One request that is served inline, on a worker, or by a timer.
  void send_other() {
    const std::uint64_t kind = random_() % 3;
    if (kind == 0) {
      expect<MetadataResponse>(kMetadata, 4, MetadataRequest{std::vector{topic_}},
                               [](const auto& topic) { EXPECT_EQ(topic.partitions.size(), 1U); });
    } else if (kind == 1) {
      ListOffsetsRequest request;
      request.topics = {{topic_, {{0, kNoLeaderEpoch, kLatestTimestamp}}}};
      expect<ListOffsetsResponse>(kListOffsets, 5, request, [end = end_](const auto& topic) {
        EXPECT_EQ(topic.partitions.at(0).offset, end);
      });
    } else {
      expect<FetchPartitionsResponse>(kFetch, 11, fetch_from(topic_, end_, 3),
                                      [end = end_](const auto& topic) {
                                        EXPECT_EQ(topic.partitions.at(0).high_watermark, end);
                                      });
    }
  }

  SimBroker& sim_;
  SimClient client_;
  std::mt19937_64 random_;
  const std::string topic_;
  Offset end_ = 0;
  std::vector<std::function<void()>> checks_;
};

TEST(Pipelining, RandomMixesGetOneResponsePerRequestInOrder) {
  const char* const given = std::getenv("ONCELOG_SEED");  // NOLINT(concurrency-mt-unsafe)
  const std::uint64_t first = given == nullptr ? 1 : std::strtoull(given, nullptr, 10);
  for (std::uint64_t seed = first; seed < first + 30; ++seed) {
    SCOPED_TRACE("ONCELOG_SEED=" + std::to_string(seed));
    SimBroker sim;
    ASSERT_NO_FATAL_FAILURE(PipeliningClient(sim, seed).run());
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
