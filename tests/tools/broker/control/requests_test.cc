// The typed client, the channel to the active controller, and the requests that are sent on it.
#include "tests/tools/broker/control/scripted_controllers.h"
#include "tools/broker/controller_client/directory_assigner.h"
#include "tools/broker/controller_client/forwarder.h"
#include "tools/broker/controller_client/producer_id_blocks.h"

namespace oncelog::tools::broker {
namespace {

struct ControllerRequests : ScriptedControllers {
  void elect(std::int32_t node) {
    const QuorumLeader leader{node, quorum.leader().epoch + 1};
    quorum.follow_hint(leader, {});
    quorum.confirm_candidate(leader);
  }
  /// Records "ok", or the message of the error.
  template <class Client>
  void call(Client& client, ApiRange api = kAllocateProducerIdsApi) {
    client.template call<AllocateProducerIdsResponse>(
        api, AllocateProducerIdsRequest{}, 1000, [this](const auto& response) {
          outcomes.push_back(response.ok() ? "ok" : response.error().message);
        });
  }
  SentRequest next_call() { return network.next(kAllocateProducerIdsApi); }

  using Outcomes = std::vector<std::string>;
  Outcomes outcomes;
  const BrokerEpochSource epoch = [] { return 42; };
};

TEST_F(ControllerRequests, APeerNegotiatesOnceAndAgainAfterAFailure) {
  Peer peer(loop, network, {"a", 1});
  network.versions = {{67, 0, 3}};
  call(peer, {67, 0, 5});
  call(peer, {67, 0, 2});
  SentRequest first = next_call();
  SentRequest second = next_call();
  EXPECT_EQ(first.header.version, 3);
  EXPECT_EQ(second.header.version, 2);
  first.respond(AllocateProducerIdsResponse{});
  second.fail();
  EXPECT_EQ(network.negotiations, 1);

  call(peer, {67, 4, 5});
  loop.advance(0);
  EXPECT_EQ(network.negotiations, 2);
  EXPECT_EQ(outcomes, (Outcomes{"ok", "connection lost",
                                "a:1 does not accept API key 67 in versions 4 to 5"}));
}

TEST_F(ControllerRequests, APeerRejectsMalformedResponses) {
  Peer peer(loop, network, {"a", 1});
  call(peer);
  next_call().respond(std::int32_t{0});
  call(peer);
  SentRequest sent = next_call();
  ++sent.header.correlation;
  sent.respond(AllocateProducerIdsResponse{});
  EXPECT_EQ(outcomes, (Outcomes{"malformed response to API key 67, version 0: truncated field",
                                "the response has correlation id 4 instead of 3"}));
}

TEST_F(ControllerRequests, AChannelWaitsForAControllerAndEndsItsCallsAtAFailover) {
  ControllerChannel channel(quorum);
  call(channel);
  loop.advance(1000);
  call(channel);
  elect(2);
  SentRequest late = next_call();
  EXPECT_EQ(late.host, "b");
  elect(3);
  late.respond(AllocateProducerIdsResponse{});
  call(channel);
  EXPECT_EQ(next_call().host, "c");
  loop.advance(1000);
  EXPECT_EQ(outcomes,
            (Outcomes{"no active controller is known", "the active controller has changed",
                      "no response within 1000 ms"}));
}

TEST_F(ControllerRequests, ACallbackMayDestroyItsChannel) {
  elect(1);
  auto channel = std::make_unique<ControllerChannel>(quorum);
  channel->call<AllocateProducerIdsResponse>(kAllocateProducerIdsApi, AllocateProducerIdsRequest{},
                                             1000, [&](const auto&) { channel = nullptr; });
  call(*channel);
  elect(2);
  loop.advance(5000);
  EXPECT_EQ(channel, nullptr);
  EXPECT_TRUE(outcomes.empty());
}

TEST_F(ControllerRequests, ProducerIdsComeFromBlocksThatAreRequestedAhead) {
  elect(1);
  ProducerIdBlocks blocks(quorum, epoch);
  const auto record = [this](const Result<ProducerId>& id) {
    outcomes.push_back(id.ok() ? std::to_string(*id) : std::string(to_string(id.error().code)));
  };
  blocks.take(record);
  next_call().respond(AllocateProducerIdsResponse{KafkaError::kNotController});
  blocks.take(record);
  blocks.take(record);
  SentRequest sent = next_call();
  EXPECT_EQ(sent.read<AllocateProducerIdsRequest>().broker_epoch, 42);
  sent.respond(AllocateProducerIdsResponse{.first = 0, .count = 1000});
  EXPECT_EQ(outcomes, (Outcomes{std::string(to_string(ErrorCode::kCoordinatorLoading)), "0", "1"}));
  EXPECT_FALSE(network.has(kAllocateProducerIdsApi));

  for (ProducerId id = 2; id < 999; ++id)
    ASSERT_EQ(blocks.try_take(), id);
  next_call().respond(AllocateProducerIdsResponse{.first = 5000, .count = 1000});
  EXPECT_EQ(blocks.try_take(), 999);
  EXPECT_EQ(blocks.try_take(), 5000);
}

TEST_F(ControllerRequests, WrongDirectoriesAreAssignedInBatchesUntilEachIsSettled) {
  elect(1);
  DirectoryAssigner assigner(quorum, epoch);
  const TopicId directory{9};
  assigner.reconcile({1}, 0, {.replicas = {6, 7}, .isr = {}, .directories = {{}, directory}},
                     directory);
  assigner.reconcile({1}, 1, {.replicas = {6}, .isr = {}}, directory);
  EXPECT_TRUE(assigner.is_idle());
  for (std::int32_t partition = 0; partition < 2001; ++partition)
    assigner.reconcile({2}, partition, {.replicas = {7}, .isr = {}}, directory);

  network.next(kAssignReplicasToDirsApi).fail();
  // Partition 0 fails in the first response.
  for (const std::size_t expected : {2000U, 2U}) {
    SentRequest sent = network.next(kAssignReplicasToDirsApi);
    const auto topic = sent.read<AssignReplicasToDirsRequest>().directories.at(0).topics.at(0);
    EXPECT_EQ(topic.partitions.size(), expected);
    ByTopicId<AssignReplicasToDirsResponse::Partition> answered{topic.id};
    for (const auto& asked : topic.partitions)
      answered.partitions.push_back({asked.partition});
    answered.partitions[0].error =
        expected == 2 ? KafkaError::kUnknownTopicId : KafkaError::kUnknownServerError;
    sent.respond(AssignReplicasToDirsResponse{KafkaError::kNone, {{directory, {answered}}}});
  }
  EXPECT_TRUE(assigner.is_idle());
}

struct Forwarding : ControllerRequests {
  /// Records the response frame, or the message of the error.
  void forward(const std::string& request, const std::string& host) {
    forwarder.forward(std::as_bytes(std::span(request)), {"User:ANONYMOUS", host},
                      [this](Result<Encoded> response) {
                        outcomes.push_back(
                            response.ok()
                                ? std::string(reinterpret_cast<const char*>(response->bytes.data()),
                                              response->bytes.size())
                                : response.error().message);
                      });
  }
  Forwarder forwarder{quorum, 5000};
};

TEST_F(Forwarding, RetriesAcrossAFailoverInOrderAndReturnsTheResponseUnchanged) {
  forward("first", "10.0.0.1");
  forward("second", "::1");
  elect(1);
  network.next(kEnvelopeApi).respond(EnvelopeResponse{"", KafkaError::kNotController});
  network.next(kEnvelopeApi);
  elect(2);

  SentRequest sent = network.next(kEnvelopeApi);
  const auto envelope = sent.read<EnvelopeRequest>();
  EXPECT_EQ(sent.host, "b");
  EXPECT_EQ(envelope.request, "first");
  EXPECT_EQ(envelope.client_address, (std::string{10, 0, 0, 1}));
  EXPECT_EQ(envelope.principal, std::string("\0\0\5User\12ANONYMOUS\0\0", 19));
  sent.respond(EnvelopeResponse{"ab"});
  sent = network.next(kEnvelopeApi);
  EXPECT_EQ(sent.read<EnvelopeRequest>().client_address.size(), 16U);
  sent.respond(EnvelopeResponse{"", KafkaError::kUnsupportedVersion});

  EXPECT_EQ(outcomes,
            (Outcomes{{0, 0, 0, 2, 'a', 'b'},
                      "the controller rejected a forwarded request with UNSUPPORTED_VERSION"}));
  EXPECT_EQ(forwarder.accepted_versions(19).value_or(ApiVersionsResponse::Api{}).lowest, 2);
  EXPECT_FALSE(forwarder.accepted_versions(20));
}

TEST_F(Forwarding, CreatesATopicAsTheClient) {
  elect(1);
  CreateTopicsRequest::Topic topic;
  topic.name = "t";
  forwarder.create_topic_for({"User:CN=a:b", "10.0.0.1"}, topic,
                             [this](const CreateTopicsResponse::Topic& it) {
                               outcomes.push_back(it.message.value_or(""));
                             });
  SentRequest sent = network.next(kEnvelopeApi);
  EXPECT_EQ(sent.read<EnvelopeRequest>().principal, std::string("\0\0\5User\7CN=a:b\0\0", 16));
  sent.respond(EnvelopeResponse{"", KafkaError::kClusterAuthorizationFailed});
  EXPECT_NE(outcomes.at(0).find("--cluster --operation ClusterAction"), std::string::npos);
}

TEST_F(Forwarding, LimitsTheQueueAndTheWait) {
  for (int i = 0; i < 1001; ++i)
    forward("request", "");
  loop.advance(4999);
  EXPECT_EQ(outcomes, Outcomes{"1000 requests are waiting for the controller"});
  loop.advance(1);
  EXPECT_EQ(outcomes.size(), 1001U);
  EXPECT_EQ(outcomes.back(), "no controller responded within 5000 ms");
}

TEST_F(Forwarding, CreationsOfOneTopicShareARequest) {
  elect(1);
  std::vector<KafkaError> errors;
  CreateTopicsRequest::Topic topic;
  topic.name = "t";
  const auto record = [&](const CreateTopicsResponse::Topic& it) { errors.push_back(it.error); };
  forwarder.create_topic(topic, record);
  forwarder.create_topic(topic, nullptr);
  forwarder.create_topic(topic, record);
  network.next({19}).fail();
  EXPECT_FALSE(network.has({19}));
  forwarder.create_topic(topic, record);
  network.next({19}).respond(CreateTopicsResponse{{{"t", KafkaError::kNone, std::nullopt}}});
  EXPECT_EQ(errors, (std::vector{KafkaError::kRequestTimedOut, KafkaError::kRequestTimedOut,
                                 KafkaError::kNone}));
}

}  // namespace
}  // namespace oncelog::tools::broker
