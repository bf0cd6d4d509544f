// A member's ACLs, users and quotas, from the metadata log and its snapshots.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/security/acls.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/handlers/security/handlers.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::simulation {
namespace {

class MemberSecurity : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.await_stable()); }
  const SecurityState& state() { return cluster_.machine(1).broker()->security(); }
  void add_access() {
    cluster_.controller().add_acl(allow_on("t"));
    cluster_.controller().set_credential(user_, credential_from("u"));
  }
  void revoke_access() {
    cluster_.controller().remove_acl(allow_on("t"));
    cluster_.controller().set_credential(user_, std::nullopt);
  }
  void expect_access(bool expected) {
    EXPECT_EQ(
        state().allows("User:alice", "10.0.0.1", AclOperation::kRead, ResourceType::kTopic, "t"),
        expected);
    EXPECT_EQ(state().scram_credentials(),
              expected ? (ScramCredentials{{user_, credential_from("u")}}) : ScramCredentials());
  }

  const ScramUser user_{"u", ScramMechanism::kSha256};
  std::string trace_;
  SimCluster cluster_{{.brokers = 1,
                       .adjust =
                           [](BrokerOptions& options) {
                             options.security.authorizer = {true, {kAnonymous}};
                             options.security.listeners["OUTSIDE"] = {SecurityProtocol::kSaslSsl};
                             if (options.cluster)
                               options.cluster->listeners.push_back({"OUTSIDE", {"outside", 1}});
                           },
                       .trace = [this](const std::string& line) { trace_ += line; }}};
};

TEST_F(MemberSecurity, FollowsTheLog) {
  add_access();
  cluster_.run_for(100);
  expect_access(true);
  revoke_access();
  cluster_.run_for(100);
  expect_access(false);
}

TEST_F(MemberSecurity, RegistersTheProtocolOfEachListener) {
  const ClusterBroker& self = cluster_.machine(1).broker()->cluster()->image().brokers.at(1);
  EXPECT_EQ(self.endpoints.at("OUTSIDE").security_protocol, 3);
  EXPECT_EQ(self.endpoints.at("PLAINTEXT").security_protocol, 0);
}

TEST_F(MemberSecurity, StartsFromASnapshot) {
  add_access();
  cluster_.controller().take_snapshot();
  cluster_.machine(1).crash(Crash::kKill);
  cluster_.machine(1).start();
  ASSERT_TRUE(cluster_.await_stable());
  expect_access(true);
}

TEST_F(MemberSecurity, SeesARevocationThatOnlyASnapshotShows) {
  add_access();
  cluster_.run_for(100);
  revoke_access();
  cluster_.controller().take_snapshot();
  cluster_.run_for(500);
  EXPECT_NE(trace_.find("metadata_snapshot"), std::string::npos);
  expect_access(false);
}

TEST_F(MemberSecurity, ListsTheClustersQuotasAndWarnsOnce) {
  // A ClientQuotaRecord: the key "k" of the user "u" is 2.0.
  const std::string quota("\1\16\0\2\5user\2u\0\2k\x40\0\0\0\0\0\0\0\0\0", 24);
  for (int i = 0; i < 2; ++i) {
    cluster_.controller().append_record(quota);
    cluster_.run_for(100);
  }
  EXPECT_NE(trace_.find("quotas_ignored"), std::string::npos);
  EXPECT_EQ(trace_.find("quotas_ignored"), trace_.rfind("quotas_ignored"));
  std::vector<double> values;
  for (const char* const user : {"u", "other"}) {
    describe_quotas(*cluster_.machine(1).broker(), {},
                    {{{"user", DescribeQuotasRequest::kExact, user}}},
                    [&values](const DescribeQuotasResponse& response) {
                      if (!response.entries) return;
                      for (const DescribeQuotasResponse::Entry& entry : *response.entries)
                        values.push_back(entry.values.at(0).value);
                    });
  }
  EXPECT_EQ(values, std::vector{2.0});
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
