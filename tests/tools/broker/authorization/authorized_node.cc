// Setup requests are sent as the super user, and each must succeed.
#include "tests/tools/broker/authorization/authorized_node.h"

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/handlers/coordinators/group_apis.h"

namespace oncelog::tools::broker::samples {
namespace {

template <class Response>
void expect_partition_ok(const Response& response) {
  EXPECT_EQ(response.topics.at(0).partitions.at(0).error, KafkaError::kNone);
}

}  // namespace

class ExchangeConnection final : public MemoryConnection {
 public:
  ExchangeConnection(Broker& broker, const std::string& principal)
      : MemoryConnection(broker, broker.loop(), "10.0.0.1", "", principal) {}

  bool is_done() const { return response_ || is_closed_; }
  std::optional<Bytes> take_response() { return std::exchange(response_, std::nullopt); }

 private:
  void on_response(const Encoded& response) override {
    response_ = flatten_frame(response).value();
  }
  void on_closed(const std::string&) override { is_closed_ = true; }

  std::optional<Bytes> response_;
  bool is_closed_ = false;
};

AuthorizedNode::AuthorizedNode(NodeKind kind, const std::function<void(BrokerOptions&)>& adjust) {
  const auto configure = [adjust](BrokerOptions& options) {
    if (!options.cluster) options.node_id = 1;
    options.security.authorizer = {true, {kSuperUser, kAnonymous}};
    options.reserve_bytes = 0;  // the file would grow in the background
    options.group.consumer.session_timeout.ms = INT32_MAX;
    if (adjust) adjust(options);
  };
  if (kind == NodeKind::kSingle) {
    single_ = std::make_unique<SimBroker>(configure);
    return;
  }
  cluster_ = std::make_unique<simulation::SimCluster>(simulation::SimClusterOptions{
      .brokers = 2,
      .controller = {.min_isr = 1},
      .adjust = configure,
      .trace = [this](const auto& line) { log_.emplace_back(line); }});
  EXPECT_TRUE(cluster_->await_stable()) << cluster_->instability();
}

Broker& AuthorizedNode::broker() {
  return single_ ? single_->broker() : *cluster_->machine(1).broker();
}

bool AuthorizedNode::run_until(const std::function<bool()>& done) {
  return single_ ? single_->run_until(done) : cluster_->run_until(done);
}

void AuthorizedNode::run_for(std::int64_t ms) {
  if (single_) return single_->run_for(ms);
  cluster_->run_for(ms);
}

std::uint64_t AuthorizedNode::disk_digest() {
  return single_ ? single_->io().disk().digest() : cluster_->machine(1).disk().digest();
}

void AuthorizedNode::await_idle_disk() {
  constexpr int kRoundsMax = 4;  // well within the timeouts of the samples' group and transaction
  for (int round = 0; round < kRoundsMax; ++round) {
    const std::uint64_t before = disk_digest();
    run_for(12'000);  // the last step comes after 10 s without appends
    if (disk_digest() == before) return;
  }
  ADD_FAILURE() << "the disk keeps changing";
}

std::vector<std::string> AuthorizedNode::log_lines(const std::string& part) const {
  std::vector<std::string> lines;
  for (const std::string& line : log_) {
    if (line.contains(part)) lines.push_back(line);
  }
  return lines;
}

void AuthorizedNode::set_acl(const std::string& principal, const Need& need,
                             AclPermission permission) {
  const Acl acl{need.type,      need.name, PatternType::kLiteral, principal, "*",
                need.operation, permission};
  broker().security().apply({{{acl}}});
}

void AuthorizedNode::create_topic(const std::string& name, std::int32_t partitions) {
  if (cluster_) {
    const std::vector assignments(static_cast<std::size_t>(partitions), simulation::NodeIds{1, 2});
    EXPECT_TRUE(cluster_->controller().create_topic(name, assignments));
    EXPECT_TRUE(cluster_->await_stable()) << cluster_->instability();
    return;
  }
  const CreateTopicsRequest request{{{name, partitions, 1, {}, {}}}};
  EXPECT_EQ(call<CreateTopicsResponse>(kSuperUser, kCreateTopics, 7, request).topics.at(0).error,
            KafkaError::kNone);
}

Ids AuthorizedNode::prepare_samples() {
  Ids ids;
  if (cluster_) {
    for (const std::string_view name : {kOffsetsTopic, kTransactionsTopic})
      cluster_->controller().create_topic(std::string(name), {{1}},
                                          {{"cleanup.policy", "compact"}});
    ids.follower_epoch = cluster_->machine(2).broker()->cluster()->broker_epoch();
  }
  create_topic(kTopic, 2);
  run_for(50);  // the coordinators load
  ids.topic = id_of(kTopic);
  Buffer batch = batch_of({"plain"});
  ProduceRequest request = produce_to(kTopic, 0, batch);
  request.timeout_ms = 5000;
  expect_partition_ok(call<ProduceResponse>(kSuperUser, kProduce, 9, request));
  set_acl(kAclPrincipal, {AclOperation::kRead, ResourceType::kTopic, kTopic});
  const ScramCredential credential{"salt", std::string(32, 'a'), std::string(32, 'b'), 4096};
  broker().security().apply({{}, {{{kScramUser, ScramMechanism::kSha256}, credential}}});
  prepare_groups(ids);
  prepare_transaction(ids);
  run_for(cluster_ ? 400 : 20);  // the follower learns the high watermark
  return ids;
}

void AuthorizedNode::prepare_groups(Ids& ids) {
  const OffsetCommitRequest commit{kIdleGroup, {}, -1, {{kTopic, {{0, 1, kNoLeaderEpoch, ""}}}}};
  expect_partition_ok(call<OffsetCommitResponse>(kSuperUser, 8, 8, commit));
  const auto joined = call<JoinGroupResponse>(
      kSuperUser, 11, 3,
      JoinGroupRequest{kActiveGroup, 60'000, 60'000, "", {}, "consumer", {{"range", ""}}});
  EXPECT_EQ(joined.error, KafkaError::kNone);
  ids.member = joined.member;
  ids.generation = joined.generation;
  const SyncGroupRequest sync{kActiveGroup, ids.generation, ids.member, {}, {{ids.member, "all"}}};
  EXPECT_EQ(call<SyncGroupResponse>(kSuperUser, 14, 3, sync).error, KafkaError::kNone);
  EXPECT_EQ(call<ConsumerHeartbeatResponse>(kSuperUser, 68, 1, consumer_join("first")).error,
            KafkaError::kNone);
}

void AuthorizedNode::prepare_transaction(Ids& ids) {
  const auto initialized = call<InitProducerIdResponse>(
      kSuperUser, kInitProducerId, 4, InitProducerIdRequest{kTransactionalId, 60'000, {}});
  EXPECT_EQ(initialized.error, KafkaError::kNone);
  ids.producer = initialized.producer;
  const AddPartitionsBatchRequest partitions{{{kTransactionalId, ids.producer, {{kTopic, {0}}}}}};
  expect_partition_ok(
      call<AddPartitionsBatchResponse>(kSuperUser, kAddPartitionsToTxn, 3, partitions)
          .transactions.at(0));
  const AddOffsetsToTxnRequest offsets{kTransactionalId, ids.producer, kIdleGroup};
  EXPECT_EQ(call<AddOffsetsToTxnResponse>(kSuperUser, 25, 3, offsets).error, KafkaError::kNone);
  Buffer batch =
      batch_of({"open"}, {.producer = ids.producer, .base_sequence = 0, .transactional = true});
  ProduceRequest request = produce_to(kTopic, 0, batch);
  request.transactional_id = kTransactionalId;
  request.timeout_ms = 5000;
  expect_partition_ok(call<ProduceResponse>(kSuperUser, kProduce, 9, request));
}

std::optional<Bytes> AuthorizedNode::exchange(const std::string& principal, const Bytes& request) {
  const auto connection = kept_.contains(principal)
                              ? kept_.at(principal)
                              : std::make_shared<ExchangeConnection>(broker(), principal);
  connection->receive(request);
  EXPECT_TRUE(run_until([&] { return connection->is_done(); })) << "no response";
  return connection->take_response();
}

void AuthorizedNode::keep_connection(const std::string& principal) {
  kept_[principal] = std::make_shared<ExchangeConnection>(broker(), principal);
}

}  // namespace oncelog::tools::broker::samples
