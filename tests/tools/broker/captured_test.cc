// Requests as real clients sent them: read, and written again to the same bytes.
#include <cstdlib>
#include <filesystem>
#include <map>
#include <random>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/broker/bytes.h"
#include "tests/tools/broker/captured_requests.h"
#include "tests/tools/broker/fuzzed_broker.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"
#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/handlers/security/handlers.h"
#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/messages/sasl.h"
#include "tools/broker/server/client.h"

namespace oncelog::tools::broker {
namespace {

/// The same request, written by us; empty when it cannot be read.
template <class Request>
std::vector<std::byte> written_again(const RequestHeader& header, Wire& in) {
  Request request;
  describe(in, request);
  if (!in.ok()) return {};
  return encode_request(header, std::move(request));
}

using Again = std::vector<std::byte> (*)(const RequestHeader&, Wire&);
const std::map<std::int16_t, Again> kRequests{
    {0, &written_again<ProduceRequest>},
    {1, &written_again<FetchPartitionsRequest>},
    {2, &written_again<ListOffsetsRequest>},
    {3, &written_again<MetadataRequest>},
    {8, &written_again<OffsetCommitRequest>},
    {9, &written_again<OffsetFetchBatchRequest>},
    {10, &written_again<FindCoordinatorRequest>},
    {11, &written_again<JoinGroupRequest>},
    {12, &written_again<HeartbeatRequest>},
    {13, &written_again<LeaveGroupRequest>},
    {14, &written_again<SyncGroupRequest>},
    {15, &written_again<DescribeGroupsRequest>},
    {16, &written_again<ListGroupsRequest>},
    {17, &written_again<SaslHandshakeRequest>},
    {18, &written_again<ApiVersionsRequest>},
    {19, &written_again<CreateTopicsRequest>},
    {20, &written_again<DeleteTopicsRequest>},
    {21, &written_again<DeleteRecordsRequest>},
    {22, &written_again<InitProducerIdRequest>},
    {23, &written_again<OffsetForLeaderEpochRequest>},
    {24, &written_again<AddPartitionsBatchRequest>},
    {25, &written_again<AddOffsetsToTxnRequest>},
    {26, &written_again<EndTxnRequest>},
    {27, &written_again<WriteTxnMarkersRequest>},
    {28, &written_again<TxnOffsetCommitRequest>},
    {29, &written_again<DescribeAclsRequest>},
    {30, &written_again<CreateAclsRequest>},
    {31, &written_again<DeleteAclsRequest>},
    {32, &written_again<DescribeConfigsRequest>},
    {33, &written_again<AlterConfigsRequest>},
    {35, &written_again<DescribeLogDirsRequest>},
    {36, &written_again<SaslAuthenticateRequest>},
    {37, &written_again<CreatePartitionsRequest>},
    {42, &written_again<DeleteGroupsRequest>},
    {44, &written_again<ChangeConfigsRequest>},
    {46, &written_again<ListReassignmentsRequest>},
    {47, &written_again<OffsetDeleteRequest>},
    {48, &written_again<DescribeQuotasRequest>},
    {49, &written_again<AlterQuotasRequest>},
    {50, &written_again<DescribeScramRequest>},
    {51, &written_again<AlterScramRequest>},
    {60, &written_again<DescribeClusterRequest>},
    {61, &written_again<DescribeProducersRequest>},
    {65, &written_again<DescribeTransactionsRequest>},
    {66, &written_again<ListTransactionsRequest>},
    {68, &written_again<ConsumerHeartbeatRequest>},
    {69, &written_again<ConsumerDescribeRequest>},
};

TEST(CapturedRequests, AreReadAndWrittenToTheSameBytes) {
  std::map<std::int16_t, std::set<std::int16_t>> versions;
  for (const std::string& request : captured_requests()) {
    const auto bytes = std::as_bytes(std::span(request));
    std::vector<std::byte> frame(bytes.begin(), bytes.end());
    Wire in(frame, {});
    std::int32_t length = 0;
    in.int32(length);
    RequestHeader header;
    describe(in, header);
    SCOPED_TRACE(::testing::Message() << "API " << header.api << " version " << header.version);
    versions[header.api].insert(header.version);
    const Api* const api = find_api(header.api);
    const auto again = kRequests.find(header.api);
    ASSERT_TRUE(api != nullptr && again != kRequests.end());
    ASSERT_LE(header.version, api->highest);
    in.become(api->format(header.version));
    in.tags();
    EXPECT_EQ(to_hex(again->second(header, in)), to_hex(frame));
  }
  for (const Api& api : apis()) {
    EXPECT_EQ(std::ssize(versions[api.key]), api.highest - api.lowest + 1)
        << api.name << " lacks seeds; run ONCELOG_WRITE_CORPUS=1 ./test kafka ProtocolVersionsTest";
  }
}

void feed_seeds(FuzzedBroker& broker, const std::string& prefix) {
  for (const std::filesystem::path& path : captured_files()) {
    if (!path.filename().string().starts_with(prefix)) continue;
    const std::string bytes = read_captured(path);
    EXPECT_EQ(broker.feed(std::as_bytes(std::span(bytes))), "") << path;
  }
}

TEST(FuzzerSeeds, ReachEveryOfferedVersion) {
  FuzzedBroker broker;
  feed_seeds(broker, "java_");
  for (const Api& api : apis()) {
    for (std::int16_t version = api.lowest; version <= api.highest; ++version)
      EXPECT_TRUE(broker.has_reached(api.key, version)) << api.name << " version " << version;
  }
}

TEST(FuzzerSeeds, WriteAndCommitATransaction) {
  FuzzedBroker broker;
  feed_seeds(broker, "java_produce");
  broker.sim().run_for(100);
  const auto log = broker.sim().broker().topics().find("orders", 0)->log;
  EXPECT_LT(log->offsets().last_stable, log->offsets().high_watermark);
  feed_seeds(broker, "java_end_txn");
  broker.sim().run_for(100);
  EXPECT_EQ(log->offsets().last_stable, log->offsets().high_watermark);
}

TEST(FuzzerSeeds, CompleteARebalanceWhateverCameBefore) {
  constexpr std::int16_t kDescribeGroupsKey = 15;
  FuzzedBroker broker;
  feed_seeds(broker, "java_join_group");
  feed_seeds(broker, "java_sync_group");
  SimClient client(broker.sim());
  const auto response =
      client.call<DescribeGroupsResponse>(kDescribeGroupsKey, 4, DescribeGroupsRequest{{"orders"}});
  EXPECT_EQ(response.groups.at(0).state, "Stable");
}

// The same as the fuzz target, for a moment and without its guidance.
TEST(CapturedRequests, DoNoHarmWhenTheyAreChanged) {
  const char* const given = std::getenv("ONCELOG_SEED");  // NOLINT(concurrency-mt-unsafe)
  const std::uint64_t seed =
      given != nullptr ? std::strtoull(given, nullptr, 10) : std::random_device{}();
  SCOPED_TRACE("ONCELOG_SEED=" + std::to_string(seed));
  std::mt19937_64 random(seed);
  const std::vector<std::string> requests = captured_requests();
  FuzzedBroker broker;
  constexpr int kInputs = 3000;
  for (int i = 0; i < kInputs; ++i) {
    std::string bytes = requests[random() % requests.size()] + requests[random() % requests.size()];
    for (std::uint64_t changes = random() % 6; changes > 0; --changes)
      bytes[random() % bytes.size()] = static_cast<char>(random());
    ASSERT_EQ(broker.feed(std::as_bytes(std::span(bytes))), "") << i;
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
