// Requests that are odd, and connections that end.
#include "tools/broker/server/session.h"

#include <gtest/gtest.h>

#include "tests/tools/broker/bytes.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/protocol/messages/api_versions.h"

namespace oncelog::tools::broker {
namespace {

TEST(Session, TellsItsVersionsInEveryVersion) {
  SimBroker sim;
  SimClient client(sim);
  for (std::int16_t version = 0; version <= 3; ++version) {
    const auto response =
        client.call<ApiVersionsResponse>(kApiVersionsKey, version, ApiVersionsRequest{"x", "1"});
    EXPECT_EQ(response.apis.size(), apis().size());
  }
  EXPECT_EQ(client.faults(), "");
}

// librdkafka and Kafka's client then ask again, in a version that the answer names.
TEST(Session, AnswersANewerQuestionForVersionsInTheOldestWay) {
  SimBroker sim;
  SimClient client(sim);
  client.send_bytes(from_hex("0012 0009 00000007 0001 61 00 02 61 02 31 00"));

  ASSERT_EQ(client.answer_count(), 1U);
  const auto response = client.take_answer<ApiVersionsResponse>(kApiVersionsKey, 0);
  EXPECT_EQ(client.last_correlation(), 7);
  EXPECT_EQ(response.error, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(response.apis.size(), apis().size());
}

TEST(Session, ClosesTheConnectionThatCannotBeUnderstood) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"7777 0000 00000001 ffff", "unsupported API key 30583"},
      {"0001 0063 00000001 ffff", "unsupported Fetch version 99"},
      {"0003 0001 00000001 0005 61", "invalid request header: truncated field"},
      {"0003 0001 00000001 ffff 00000009",
       "Metadata version 1: array length exceeds the remaining bytes"},
  };
  for (const auto& [request, why] : cases) {
    SimBroker sim;
    SimClient client(sim);
    client.send_bytes(from_hex(request));
    EXPECT_TRUE(client.is_closed());
    EXPECT_EQ(client.closed_why(), why);
  }
}

TEST(Session, ForgetsAFetchWhoseReaderIsGone) {
  SimBroker sim;
  SimClient writer(sim);
  create_topic(writer, "orders");
  {
    SimClient reader(sim);
    reader.send_request(kFetch, 11, fetch_from("orders", 0, 1'000'000));
    sim.run_for(10);
  }
  Buffer batch = batch_of({"a"});

  const auto produced = writer.call<ProduceResponse>(kProduce, 7, produce_to("orders", 0, batch));

  EXPECT_EQ(produced.topics[0].partitions[0].error, KafkaError::kNone);
}

}  // namespace
}  // namespace oncelog::tools::broker
