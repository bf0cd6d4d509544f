// A broker whose markers or verifications another broker refuses for lack of ClusterAction.
#include <memory>
#include <string>
#include <vector>

#include "tests/tools/broker/coordination/coordinated_cluster.h"

namespace oncelog::tools::broker::simulation {
namespace {

class RefusedPeer : public CoordinatedCluster {
 protected:
  using Lines = std::shared_ptr<std::vector<std::string>>;

  explicit RefusedPeer(const Lines& lines = std::make_shared<std::vector<std::string>>())
      : CoordinatedCluster(options_with(lines)), lines_(lines) {}

  static SimClusterOptions options_with(const Lines& lines) {
    SimClusterOptions options;
    options.adjust = [](BrokerOptions& broker) { broker.security.authorizer = {true, {}, true}; };
    options.trace = [lines](const std::string& line) {
      if (line.contains("cluster_action_denied")) lines->push_back(line);
    };
    return options;
  }

  /// Changes the ACLs of one broker only.
  void set_refusing(NodeId node, bool is_refusing) {
    const Acl acl{
        ResourceType::kCluster,       kClusterResource,    PatternType::kLiteral, "User:*", "*",
        AclOperation::kClusterAction, AclPermission::kDeny};
    cluster().machine(node).broker()->security().apply({{{acl, is_refusing}}});
  }
  void expect_one_line_about(const std::string& api) {
    ASSERT_EQ(lines_->size(), 1U);
    EXPECT_NE(lines_->front().find(api), std::string::npos) << lines_->front();
    EXPECT_NE(lines_->front().find("ClusterAction"), std::string::npos) << lines_->front();
  }

 private:
  Lines lines_;
};

TEST_F(RefusedPeer, MarkerIsRetriedUntilThePermissionIsGranted) {
  const ProducerIdentity producer = init();
  ASSERT_EQ(produce(producer, 0), KafkaError::kNone);
  set_refusing(3, true);

  ASSERT_EQ(end(producer, true).error, KafkaError::kNone);
  cluster().run_for(2000);
  EXPECT_EQ(cluster().log(3, kOrders)->offsets().log_end, 1);
  expect_one_line_about("broker 3 refused WriteTxnMarkers");

  set_refusing(3, false);
  EXPECT_TRUE(await_markers(kOrders));
  EXPECT_EQ(cluster().log(3, kOrders)->offsets().log_end, 2);
}

TEST_F(RefusedPeer, WriteFailsWhileItsVerificationIsRefused) {
  const ProducerIdentity producer = init();
  set_refusing(1, true);

  EXPECT_EQ(produce(producer, 0), KafkaError::kInvalidTxnState);
  EXPECT_EQ(produce(producer, 0), KafkaError::kInvalidTxnState);
  EXPECT_EQ(cluster().log(3, kOrders)->offsets().log_end, 0);
  expect_one_line_about("broker 1 refused AddPartitionsToTxn");

  set_refusing(1, false);
  settle();
  EXPECT_EQ(produce(producer, 0), KafkaError::kNone);
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
