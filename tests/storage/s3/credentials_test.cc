// The sources of credentials, their order and their renewal. Every server is a mock on loopback.
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/time_text.h"
#include "storage/s3/profile.h"
#include "tests/storage/s3/buckets.h"
#include "tests/storage/s3/mock_s3.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"

namespace oncelog::test {
namespace {

class S3Credentials : public ::testing::Test {
 protected:
  std::shared_ptr<ObjectStore> open(const Variables& variables) {
    return open_s3("s3://logs", mock_.endpoint(), variables).value();
  }

  std::shared_ptr<ObjectStore> open_with_web_identity() {
    std::ofstream(file_) << "hidden+jwt\n";
    return open({{"AWS_WEB_IDENTITY_TOKEN_FILE", file_},
                 {"AWS_ROLE_ARN", "arn:role/a"},
                 {"AWS_ENDPOINT_URL_STS", sts_.endpoint()}});
  }

  void grant(const std::string& id, std::time_t lifetime_s) {
    sts_.always({200, "<Credentials><AccessKeyId>" + id +
                          "</AccessKeyId><SecretAccessKey>hidden</SecretAccessKey><SessionToken>t" +
                          id + "</SessionToken><Expiration>" +
                          utc_text((std::time(nullptr) + lifetime_s) * 1000) +
                          "</Expiration></Credentials>"});
  }

  /// A container with the profile files `file_` and `config_`, whose agent is `sts_`.
  std::shared_ptr<ObjectStore> open_in_container(Variables variables = {}) {
    variables.insert({{"AWS_SHARED_CREDENTIALS_FILE", file_},
                      {"AWS_CONFIG_FILE", config_},
                      {"AWS_CONTAINER_CREDENTIALS_FULL_URI", sts_.endpoint() + "/hidden"},
                      {"AWS_CONTAINER_AUTHORIZATION_TOKEN", "hidden-pod"}});
    sts_.always({200, document_of("pod", 3600)});
    return open(variables);
  }

  std::shared_ptr<ObjectStore> open_with_process(const std::string& command) {
    std::ofstream(config_) << "[default]\ncredential_process = " << command << '\n';
    return open_in_container();
  }

  std::shared_ptr<ObjectStore> open_on_instance() {
    Variables variables = sample_credentials();
    variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = sts_.endpoint();
    const s3::Environment environment = environment_of(variables);
    s3::Address address =
        s3::parse_address({"s3://logs", mock_.endpoint(), "", "instance-role"}, environment)
            .value();
    EXPECT_EQ(address.instance_endpoint, sts_.endpoint());
    address.instance_endpoint = sts_.endpoint();  // even if that fails, contact only the mock
    return s3::make_store(address, environment).value();
  }

  /// Servers name the session token Token, and processes SessionToken.
  static std::string document_of(const std::string& id, std::time_t lifetime_s) {
    return R"({"Version": 1, "AccessKeyId": ")" + id +
           R"(", "SecretAccessKey": "hidden", "Token": "t", "SessionToken": "s", "Expiration": ")" +
           utc_text((std::time(nullptr) + lifetime_s) * 1000) + "\"}";
  }

  /// The key id and the session token of a request, or its error.
  std::string identity_of(ObjectStore& store) {
    if (const Status status = store.remove("a", {}); !status.ok()) return to_string(status.error());
    const MockRequest request = mock_.requests().back();
    const std::string scope = request.header("authorization");
    const std::size_t first = scope.find('=') + 1;
    return scope.substr(first, scope.find('/') - first) + ',' +
           request.header("x-amz-security-token");
  }

  TempDirectory home_;
  const std::string file_ = home_.path("file");
  const std::string config_ = home_.path("config");
  MockS3 mock_;
  MockS3 sts_;
};

TEST_F(S3Credentials, ComeFromTheCurrentContentOfTheFile) {
  const auto store = open({{"AWS_SHARED_CREDENTIALS_FILE", file_}, {"AWS_PROFILE", "b"}});
  std::ofstream(file_) << "[a]\naws_session_token=x\n[ b ]\r\n# aws_access_key_id = y\n"
                          "aws_access_key_id = one\r\naws_secret_access_key=s=\n\n"
                          "[c]\naws_access_key_id=z\n";
  EXPECT_EQ(identity_of(*store), "one,");
  std::ofstream(file_)
      << "[b]\naws_access_key_id=two\naws_secret_access_key=s\naws_session_token=t=";
  EXPECT_EQ(identity_of(*store), "two,t=");
}

TEST_F(S3Credentials, AreNotSoughtElsewhereIfTheFileLacksThem) {
  const auto store = open({{"HOME", home_.string()}});
  const std::string path = home_.path(".aws/credentials");
  EXPECT_TRUE(is_outage(store->remove("a", {}), path + " cannot be read: No such file"));
  std::filesystem::create_directory(home_.path(".aws"));
  std::ofstream(path) << "[default]\naws_access_key_id=hidden\n";
  EXPECT_TRUE(is_outage(store->remove("a", {}), "profile default of " + path + " lacks"));
  EXPECT_EQ(mock_.connection_count(), 0U);
}

TEST_F(S3Credentials, MustBeCompleteInTheEnvironment) {
  const auto is_refused = [&](const Variables& variables, const char* name) {
    return fails_naming(ErrorCode::kInvalidArgument,
                        open_s3("s3://logs", mock_.endpoint(), variables), name);
  };
  EXPECT_TRUE(is_refused({{"AWS_ACCESS_KEY_ID", "hidden"}}, "AWS_SECRET_ACCESS_KEY"));
  EXPECT_TRUE(is_refused({{"AWS_WEB_IDENTITY_TOKEN_FILE", file_}}, "AWS_ROLE_ARN"));
  Variables broken = sample_credentials();
  broken["AWS_SESSION_TOKEN"] += "\r\nA: b";
  EXPECT_TRUE(is_refused(broken, "line break"));
}

TEST_F(S3Credentials, OfAWebIdentityAreRenewedBeforeTheyExpire) {
  const auto store = open_with_web_identity();
  grant("1", 290);
  EXPECT_EQ(identity_of(*store), "1,t1");
  EXPECT_EQ(sts_.requests().at(0).body,
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Arole%2Fa"
            "&RoleSessionName=oncelog&WebIdentityToken=hidden%2Bjwt");

  std::ofstream(file_) << "rotated";
  grant("2", 3600);
  EXPECT_EQ(identity_of(*store), "2,t2");
  EXPECT_EQ(identity_of(*store), "2,t2");
  ASSERT_EQ(sts_.requests().size(), 2U);
  EXPECT_TRUE(sts_.requests()[1].body.ends_with("=rotated"));
}

TEST_F(S3Credentials, OfAWebIdentityOutlastAFailedRenewal) {
  const auto store = open_with_web_identity();
  grant("1", 290);
  EXPECT_EQ(identity_of(*store), "1,t1");
  sts_.always(s3_error(503, "ServiceUnavailable"));
  EXPECT_EQ(identity_of(*store), "1,t1");
}

TEST_F(S3Credentials, OfAWebIdentityAreNotUsedAfterTheyExpire) {
  const auto store = open_with_web_identity();
  grant("1", 0);
  EXPECT_EQ(identity_of(*store), "1,t1");
  sts_.always(s3_error(400, "InvalidIdentityToken", "<Message>hidden+jwt</Message>"));
  EXPECT_TRUE(is_outage(store->remove("a", {}), file_ + ": HTTP 400 InvalidIdentityToken"));
}

TEST_F(S3Credentials, ComeFromTheFirstSourceThatIsConfigured) {
  const auto store = open_in_container({{"AWS_ENDPOINT_URL_STS", sts_.endpoint()}});
  std::ofstream config(config_);
  config << std::unitbuf << "[default]\nregion = r\n";
  EXPECT_EQ(identity_of(*store), "pod,t");
  config << "aws_access_key_id = config\naws_secret_access_key = s\n";
  EXPECT_EQ(identity_of(*store), "config,");
  config << "credential_process = true ; echo\n  '" << document_of("process", 3600) << "'\n";
  EXPECT_EQ(identity_of(*store), "process,s");
  grant("web", 3600);
  config << "role_arn = a\nweb_identity_token_file = /dev/null\n";
  EXPECT_EQ(identity_of(*store), "web,tweb");
  std::ofstream(file_) << "stray\n[default]\nAWS_ACCESS_KEY_ID=file # c\nAws_Secret_Access_Key=s\n";
  EXPECT_EQ(identity_of(*store), "file,");
  EXPECT_EQ(identity_of(*open_in_container(sample_credentials())), "hidden-id,hidden-token");
}

TEST_F(S3Credentials, OfABrokenProfileAreNotReplacedByAnotherIdentity) {
  const auto store = open_in_container();
  for (const auto& [lines, words] :
       Variables{{"aws_access_key_id = hidden", "lacks a valid"},
                 {"hidden", config_ + ", line 2: expected"},
                 {"role_arn = a\nsource_profile = b", "role_arn in " + config_},
                 {"sso_session = a", "export-credentials"},
                 {"credential_process = echo hidden; exit 3", "line 2: the command exited with 3"},
                 {"credential_process = echo hidden", "invalid JSON at byte 0"},
                 {"credential_process = echo {}", "Version"},
                 {"credential_process = echo '{\"Version\": 1}'", "AccessKeyId"},
                 {"credential_process = yes hidden", "more than 1 MiB"}}) {
    std::ofstream(config_) << "[default]\n" << lines;
    EXPECT_TRUE(is_outage(store->remove("a", {}), words));
  }
  EXPECT_TRUE(is_outage(open_in_container({{"AWS_PROFILE", "b"}})->remove("a", {}), "[profile b]"));
  EXPECT_EQ(sts_.connection_count() + mock_.connection_count(), 0U);
}

TEST_F(S3Credentials, OfAProcessAreSharedByConcurrentRequests) {
  const std::string runs = home_.path("runs");
  const auto store =
      open_with_process("echo >>'" + runs + "'; echo '" + document_of("1", 3600) + "'");
  std::vector<std::jthread> callers(8);
  for (std::jthread& caller : callers)
    caller = std::jthread([&] { EXPECT_OK(store->remove("a", {})); });
  callers.clear();
  EXPECT_EQ(std::filesystem::file_size(runs), 1U);
}

TEST_F(S3Credentials, OfAHangingProcessDelayNoStop) {
  const std::string started = home_.path("started");
  const auto store = open_with_process("echo >'" + started + "'; sleep 9999");
  const auto call = [&](const std::stop_token& stop) {
    EXPECT_TRUE(is_outage(store->remove("a", stop), "stopped"));
  };
  const std::jthread first(call);
  const std::jthread second(call);
  ASSERT_TRUE(eventually([&] { return std::filesystem::exists(started); }));
}

TEST_F(S3Credentials, OfAContainerAreRenewedWithItsCurrentToken) {
  const std::string token = home_.path("token");
  const auto store = open_in_container({{"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token}});
  for (const std::string id : {"1", "2"}) {
    std::ofstream(token) << id << '\n';
    sts_.always({200, document_of(id, 290)});
    EXPECT_EQ(identity_of(*store), id + ",t");
    EXPECT_EQ(sts_.requests().back().header("authorization"), id);
  }
}

TEST_F(S3Credentials, OfAContainerFailWithTheMessageOfItsAgent) {
  const auto store = open_in_container();
  sts_.always({400, R"({"code": "NoId", "message": "unknown hidden-pod"})"});
  EXPECT_TRUE(is_outage(store->remove("a", {}), "HTTP 400 NoId \"unknown [redacted]\""));
}

TEST_F(S3Credentials, OfAnInstanceAreNoFallback) {
  const auto store = open({{"AWS_EC2_METADATA_SERVICE_ENDPOINT", sts_.endpoint()}});
  EXPECT_TRUE(is_outage(store->remove("a", {}), "remote.storage.credentials=instance-role"));
  EXPECT_EQ(sts_.connection_count(), 0U);
}

TEST_F(S3Credentials, OfAnInstanceAreFetchedInASession) {
  sts_.on_request([](MockRequest& request) -> MockResponse {
    const std::string roles = "/latest/meta-data/iam/security-credentials/";
    if (request.method + request.path == "PUT/latest/api/token")
      return {request.headers.contains("x-aws-ec2-metadata-token-ttl-seconds") ? 200 : 400, "k"};
    if (request.header("x-aws-ec2-metadata-token") != "k") return {401};
    if (request.path == roles) return {200, "broker\n"};
    return {request.path == roles + "broker" ? 200 : 404, document_of("ec2", 3600)};
  });
  const auto store = open_on_instance();
  EXPECT_EQ(identity_of(*store), "ec2,t");
  EXPECT_EQ(identity_of(*store), "ec2,t");
  EXPECT_EQ(sts_.requests().size(), 3U);
}

TEST_F(S3Credentials, OfAnInstanceNeedARole) {
  sts_.on_request([](MockRequest& request) {
    return MockResponse{request.method == "PUT" ? 200 : 404, "k"};
  });
  EXPECT_TRUE(is_outage(open_on_instance()->remove("a", {}), "has no IAM role"));
}

TEST_F(S3Credentials, KeysThatOverrideARoleCauseAWarning) {
  Variables variables{{"AWS_SHARED_CREDENTIALS_FILE", file_}, {"AWS_CONFIG_FILE", config_}};
  const s3::Environment environment = [&variables](const char* name) { return variables[name]; };
  std::ofstream(file_) << "[default]\naws_access_key_id = hidden\naws_secret_access_key = hidden\n";
  EXPECT_TRUE(s3::profile_warnings(environment).empty());

  std::ofstream(config_) << "[default]\nrole_arn = arn:role/a\n";
  const std::string warning = s3::profile_warnings(environment).at(0);

  EXPECT_TRUE(warning.starts_with("role_arn in " + config_)) << warning;
  EXPECT_EQ(warning.find("hidden"), std::string::npos);
  variables["AWS_ACCESS_KEY_ID"] = "other";
  EXPECT_TRUE(s3::profile_warnings(environment).empty());
}

}  // namespace
}  // namespace oncelog::test
