// Credentials from a file and from a web identity.
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "storage/base/time_text.h"
#include "tests/storage/s3/buckets.h"
#include "tests/storage/s3/mock_s3.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"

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

}  // namespace
}  // namespace oncelog::test
