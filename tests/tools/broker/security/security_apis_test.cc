// The admin APIs for ACLs, SCRAM users and quotas on a single node.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/security/acls.h"
#include "tests/tools/broker/sim_broker.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tools/broker/handlers/security/handlers.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/sasl/scram.h"
#include "tools/torture/cluster/controller/record_encoder.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int16_t kDescribeAcls = 29;
constexpr std::int16_t kCreateAcls = 30;
constexpr std::int16_t kDeleteAcls = 31;
constexpr std::int16_t kDescribeQuotas = 48;
constexpr std::int16_t kAlterQuotas = 49;
constexpr std::int16_t kDescribeScram = 50;
constexpr std::int16_t kAlterScram = 51;

using Codes = std::vector<KafkaError>;

template <class Response>
Codes codes_in(const Response& response) {
  Codes codes;
  for (const auto& result : response.results)
    codes.push_back(result.error);
  return codes;
}

AlterScramRequest::Upsertion upsertion_of(const std::string& user, std::int32_t iterations = 4096) {
  return {user, 1, iterations, "salt", "salted password"};
}

class SecurityApis : public ::testing::Test {
 protected:
  template <class Response, class Request>
  Response call(std::int16_t key, Request request, std::int16_t version = 0) {
    return SimClient(sim_, principal_).call<Response>(key, version, std::move(request));
  }
  Codes create(const std::vector<Acl>& acls, std::int16_t version = 3) {
    return codes_in(call<CreateAclsResponse>(kCreateAcls, CreateAclsRequest{acls}, version));
  }
  DeleteAclsResponse remove(const std::vector<AclFilter>& filters, std::int16_t version = 3) {
    return call<DeleteAclsResponse>(kDeleteAcls, DeleteAclsRequest{filters}, version);
  }
  Codes alter(const AlterScramRequest& request) {
    return codes_in(call<AlterScramResponse>(kAlterScram, request));
  }
  std::vector<Acl> stored() { return sim_.broker().security().acls().find({}); }
  const ScramCredential* credential(const std::string& user) {
    return sim_.broker().security().scram_credential(user, SaslMechanism::kScramSha256);
  }
  void lose_power() {
    sim_.end_process();
    disk_->power_cut(PowerCut::kNoneKept, 1);
    ASSERT_OK(sim_.start());
  }

  std::string logged_;
  CapturedEventLog captured_{[this](const std::string& line) { logged_ += line; }};
  std::string principal_ = "User:root";
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  SimBroker sim_{[](BrokerOptions& options) {
                   options.data_dirs = {"/data", "/more"};
                   options.security.authorizer = {true, {"User:root"}};
                 },
                 disk_, faults_};
};

TEST_F(SecurityApis, CreateDescribeAndDeleteAclsInEveryVersion) {
  const Acl other = allow_on("t+", AclOperation::kWrite, "User:bob", "10.0.0.0/8");
  for (std::int16_t version = 1; version <= 3; ++version) {
    ASSERT_EQ(create({allow_on("t"), other, allow_on("t"), denying(allow_on("t"))}, version),
              Codes(4, KafkaError::kNone));
    ASSERT_EQ(create({other}, version), Codes{KafkaError::kNone});
    const auto listed = call<DescribeAclsResponse>(kDescribeAcls, DescribeAclsRequest{}, version);
    ASSERT_EQ(listed.resources.size(), 2U);
    EXPECT_EQ(listed.resources[0].acls.size(), 2U);
    EXPECT_EQ(listed.resources[1].acls.at(0).host, other.host);

    const DeleteAclsResponse deleted = remove({{.principal = "User:bob"}, {}}, version);

    EXPECT_EQ(deleted.results.at(0).matches.at(0).acl, other);
    EXPECT_EQ(deleted.results.at(1).matches.size(), 3U);
    EXPECT_TRUE(stored().empty());
  }
}

TEST_F(SecurityApis, CreateOnlyTheValidAcls) {
  std::vector<Acl> acls(9, allow_on("t"));
  acls[1].resource_type = ResourceType::kCluster;
  acls[2].resource_name = "";
  acls[3].principal = "alice";
  acls[4].host = "";
  acls[5].host = "10.0.0.0/33";
  acls[6].host = "example.org/8";
  acls[7].host = "::1/129";
  acls[8].operation = static_cast<AclOperation>(99);
  Codes expected(acls.size(), KafkaError::kInvalidRequest);
  expected[0] = KafkaError::kNone;
  EXPECT_EQ(create(acls), expected);
  EXPECT_EQ(stored(), std::vector{acls[0]});
}

TEST_F(SecurityApis, RefuseTheWholeRequestForAFilterValueOrUnknown) {
  EXPECT_EQ(create({allow_on("t"), allow_on("t", AclOperation::kAny)}),
            Codes(2, KafkaError::kUnknownServerError));
  EXPECT_FALSE(SimClient(sim_, principal_)
                   .try_call<CreateAclsResponse>(
                       kCreateAcls, 3, CreateAclsRequest{{allow_on("t", AclOperation::kUnknown)}}));
  EXPECT_TRUE(stored().empty());
}

TEST_F(SecurityApis, AcknowledgeOnlyDurableChanges) {
  create({allow_on("kept"), allow_on("revoked")});
  alter({{}, {upsertion_of("kept"), upsertion_of("revoked")}});
  lose_power();
  remove({{.resource_name = "revoked"}});
  alter({{{"revoked", 1}}});
  lose_power();
  EXPECT_EQ(stored(), std::vector{allow_on("kept")});
  EXPECT_EQ(credential("revoked"), nullptr);
  ASSERT_NE(credential("kept"), nullptr);
  EXPECT_EQ(credential("kept")->stored_key,
            derive_scram_keys(SaslMechanism::kScramSha256, "salted password").stored_key);
}

TEST_F(SecurityApis, ChangeNothingIfOneDirectoryFailsToStoreIt) {
  create({denying(allow_on("t"))});
  ASSERT_OK(faults_->add({.file = "/more/oncelog.tmp.oncelog.security", .times = -1}));
  EXPECT_EQ(create({allow_on("new")}), Codes{KafkaError::kKafkaStorageError});
  EXPECT_EQ(codes_in(remove({{}})), Codes{KafkaError::kKafkaStorageError});
  EXPECT_EQ(alter({{}, {upsertion_of("u")}}), Codes{KafkaError::kKafkaStorageError});
  EXPECT_EQ(stored(), std::vector{denying(allow_on("t"))});
  lose_power();
  EXPECT_EQ(stored(), std::vector{denying(allow_on("t"))});
  EXPECT_EQ(credential("u"), nullptr);
}

TEST_F(SecurityApis, ApplyConcurrentRequestsInOrder) {
  SimClient first(sim_, principal_);
  SimClient second(sim_, principal_);
  first.send_request(kCreateAcls, 3, CreateAclsRequest{{allow_on("t")}});
  const auto deleted = second.call<DeleteAclsResponse>(kDeleteAcls, 3, DeleteAclsRequest{{{}}});
  EXPECT_EQ(deleted.results.at(0).matches.size(), 1U);
  EXPECT_TRUE(stored().empty());
}

TEST_F(SecurityApis, NeedAlterOnTheClusterToChangeAndDescribeToList) {
  Acl grant = allow_on(kClusterResource, AclOperation::kDescribe);
  grant.resource_type = ResourceType::kCluster;
  create({grant});
  principal_ = "User:alice";
  const Codes denied{KafkaError::kClusterAuthorizationFailed};
  EXPECT_EQ(create({allow_on("t")}), denied);
  EXPECT_EQ(codes_in(remove({{}})), denied);
  EXPECT_EQ(alter({{}, {upsertion_of("u")}}), denied);
  EXPECT_EQ(credential("u"), nullptr);
  EXPECT_EQ(call<DescribeAclsResponse>(kDescribeAcls, DescribeAclsRequest{}, 3).resources.size(),
            1U);
  EXPECT_EQ(call<DescribeScramResponse>(kDescribeScram, DescribeScramRequest{}).error,
            KafkaError::kNone);
  principal_ = "User:bob";
  EXPECT_EQ(call<DescribeAclsResponse>(kDescribeAcls, DescribeAclsRequest{}, 3).error, denied[0]);
  EXPECT_EQ(call<DescribeScramResponse>(kDescribeScram, DescribeScramRequest{}).error, denied[0]);
}

TEST_F(SecurityApis, RefuseToStartWithAclsButWithoutAnAuthorizer) {
  create({allow_on("t")});
  sim_.end_process();
  sim_.options().security.authorizer = {};

  const Status started = sim_.start();

  ASSERT_TRUE(testing::fails_with(ErrorCode::kPolicyViolation, started));
  EXPECT_NE(started.error().message.find("authorizer.class.name="), std::string::npos);
}

TEST_F(SecurityApis, RefuseToStartWithKafkasAclsButWithoutAnAuthorizer) {
  sim_.options().security.authorizer = {};
  sim_.restart();
  sim_.end_process();
  MetadataLog{disk_}.add_value(simulation::acl_record({1}, allow_on("t")));

  EXPECT_ERROR(ErrorCode::kPolicyViolation, sim_.start());
}

TEST_F(SecurityApis, ReportSecurityDisabledWithoutAnAuthorizerButKeepTheAcls) {
  create({allow_on("t")});
  sim_.options().security.authorizer = {.is_declined = true};
  sim_.restart();
  EXPECT_EQ(create({allow_on("u")}), Codes{KafkaError::kSecurityDisabled});
  EXPECT_EQ(codes_in(remove({{}})), Codes{KafkaError::kSecurityDisabled});
  EXPECT_EQ(call<DescribeAclsResponse>(kDescribeAcls, DescribeAclsRequest{}, 3).error,
            KafkaError::kSecurityDisabled);
  EXPECT_EQ(alter({{}, {upsertion_of("u")}}), Codes{KafkaError::kNone});
  sim_.restart();
  EXPECT_EQ(stored(), std::vector{allow_on("t")});
}

TEST_F(SecurityApis, ValidateEachScramUser) {
  using enum KafkaError;
  AlterScramRequest request{{{"absent", 1}},
                            {upsertion_of(""), upsertion_of("few", 4095), upsertion_of("good"),
                             upsertion_of("many", 16385), upsertion_of("twice"),
                             upsertion_of("twice"), upsertion_of("unknown")}};
  request.upsertions.back().mechanism = 3;
  EXPECT_EQ(alter(request),
            (Codes{kUnacceptableCredential, kResourceNotFound, kUnacceptableCredential, kNone,
                   kUnacceptableCredential, kDuplicateResource, kUnsupportedSaslMechanism}));
  const auto all = call<DescribeScramResponse>(kDescribeScram, DescribeScramRequest{});
  ASSERT_EQ(all.results.size(), 1U);
  EXPECT_EQ(all.results[0].credentials.at(0).iterations, 4096);
  const std::vector<DescribeScramRequest::User> users{{"absent"}, {"good"}, {"good"}};
  EXPECT_EQ(codes_in(call<DescribeScramResponse>(kDescribeScram, DescribeScramRequest{users})),
            (Codes{kResourceNotFound, kDuplicateResource}));
}

TEST_F(SecurityApis, ListNoQuotasAndRefuseToSetThem) {
  const auto listed = call<DescribeQuotasResponse>(
      kDescribeQuotas, DescribeQuotasRequest{{{"user", DescribeQuotasRequest::kSpecified}}}, 1);
  EXPECT_TRUE(listed.entries && listed.entries->empty());
  EXPECT_EQ(call<DescribeQuotasResponse>(kDescribeQuotas, DescribeQuotasRequest{{{"user"}}}).error,
            KafkaError::kInvalidRequest);
  const auto altered = call<AlterQuotasResponse>(
      kAlterQuotas, AlterQuotasRequest{{{{{"user", "u"}}, {{"producer_byte_rate", 1}}}}});
  EXPECT_EQ(altered.results.at(0).message, "oncelog does not support client quotas");
}

TEST_F(SecurityApis, HonourKafkasMetadataLog) {
  MetadataLog log{disk_};
  log.add_value(simulation::acl_record({1}, allow_on("t")));
  log.add_value(
      simulation::credential_record({"u", ScramMechanism::kSha256}, credential_from("kafka")));
  sim_.restart();
  EXPECT_EQ(stored(), std::vector{allow_on("t")});
  ASSERT_NE(credential("u"), nullptr);
  EXPECT_EQ(*credential("u"), credential_from("kafka"));

  log.add_value(simulation::acl_removal_record({1}));
  sim_.restart();
  EXPECT_TRUE(stored().empty());

  EXPECT_EQ(logged_.find("security_differs"), std::string::npos);
  create({allow_on("t")});
  EXPECT_NE(logged_.find("security_differs"), std::string::npos);
}

TEST_F(SecurityApis, RefuseToStartWithACorruptFile) {
  create({allow_on("t")});
  sim_.end_process();
  std::vector<std::byte> bytes = disk_->read_file("/more/oncelog.security").value();
  bytes.pop_back();
  ASSERT_OK(disk_->write_file("/more/oncelog.security", bytes));
  const Status started = sim_.start();
  ASSERT_TRUE(testing::fails_with(ErrorCode::kDamaged, started));
  EXPECT_EQ(started.error().path, "/more/oncelog.security");
  EXPECT_GT(started.error().position, 0);
}

}  // namespace
}  // namespace oncelog::tools::broker
