// The parsing of a bucket's settings. Nothing is contacted.
#include <string>

#include <gtest/gtest.h>

#include "oncelog/s3.h"

#include "storage/s3/s3_address.h"
#include "tests/storage/s3/buckets.h"

namespace oncelog::test {
namespace {

s3::Address address_of(const ObjectStoreSettings& settings, const Variables& variables = {}) {
  return s3::parse_address(settings, environment_of(variables)).value();
}

::testing::AssertionResult is_malformed(const ObjectStoreSettings& settings, const char* name) {
  return fails_naming(ErrorCode::kInvalidArgument, make_object_store(settings), name);
}

TEST(S3Settings, SplitTheUrl) {
  EXPECT_EQ(address_of({"s3://logs"}).prefix, "");
  EXPECT_EQ(address_of({"s3://logs/"}).location(), "s3://logs");
  EXPECT_EQ(address_of({"s3://logs/a/b"}).prefix, "a/b/");
  EXPECT_EQ(address_of({"s3://logs/a/b/"}).location(), "s3://logs/a/b");
}

TEST(S3Settings, DefaultToAmazonInTheRegion) {
  const Variables variables{{"AWS_REGION", "eu-west-1"}, {"AWS_DEFAULT_REGION", "eu-west-2"}};
  EXPECT_EQ(address_of({"s3://logs"}).bucket_url, "https://logs.s3.us-east-1.amazonaws.com");
  EXPECT_EQ(address_of({"s3://a.b"}, variables).bucket_url,
            "https://s3.eu-west-1.amazonaws.com/a.b");
  EXPECT_EQ(address_of({"s3://logs", "", "cn-north-1"}, variables).sts_endpoint,
            "https://sts.cn-north-1.amazonaws.com.cn");
}

TEST(S3Settings, WithAnEndpointNameNoOtherHost) {
  const s3::Address address = address_of({"s3://logs/a", "http://[::1]:9000/"});
  EXPECT_EQ(address.bucket_url, "http://[::1]:9000/logs");
  EXPECT_EQ(address.sts_endpoint, "http://[::1]:9000");
}

TEST(S3Settings, AreNamedIfTheyAreMalformed) {
  const std::string endpoint = "http://127.0.0.1:1";
  for (const char* const url :
       {"", "logs", "/logs", "file://logs", "gs://logs", "s3://", "s3:///a", "s3://logs//",
        "s3://logs/../a", "s3://logs/a b", "s3://id:hidden@logs", "s3://logs?key=hidden"})
    EXPECT_TRUE(is_malformed({url, endpoint}, "remote.storage.url")) << url;
  for (const char* const wrong :
       {"127.0.0.1:1", "ftp://127.0.0.1", "http://", "http://127.0.0.1:", "http://127.0.0.1:65536",
        "http://127.0.0.1/logs", "http://id:hidden@127.0.0.1"})
    EXPECT_TRUE(is_malformed({"s3://logs", wrong}, "remote.storage.endpoint")) << wrong;
  EXPECT_TRUE(is_malformed({"s3://logs", endpoint, "a:b"}, "remote.storage.region"));
  EXPECT_TRUE(is_malformed({"file:///logs", endpoint}, "remote.storage.endpoint"));
}

}  // namespace
}  // namespace oncelog::test
