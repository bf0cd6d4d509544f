// Signatures, compared with Amazon's examples and with the requests that a server receives.
#include <ctime>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/s3/request_signature.h"
#include "tests/storage/s3/buckets.h"
#include "tests/storage/s3/mock_s3.h"
#include "tests/support/assert_ok.h"
#include "tests/support/waiting.h"

namespace oncelog::test {
namespace {

// The inputs and results are those of "Signature Calculations for the Authorization Header" in
// Amazon's S3 API reference. Nothing is sent.
class S3Signature : public ::testing::Test {
 protected:
  static constexpr const char* kBucket = "https://examplebucket.s3.amazonaws.com";
  static constexpr const char* kEmptyBody =
      "x-amz-content-sha256: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

  static std::vector<std::string> sign(const char* method, const std::string& url,
                                       const std::vector<std::string>& headers = {kEmptyBody}) {
    constexpr std::time_t kMay24Of2013 = 1'369'353'600;
    const s3::HttpRequest request{.method = method,
                                  .url = url,
                                  .headers = headers,
                                  .signer = {"us-east-1", "AKIAIOSFODNN7EXAMPLE",
                                             "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}};
    return s3::sign_request(request, kMay24Of2013).value();
  }
  static std::string signature(const char* method, const char* target,
                               const std::vector<std::string>& headers = {kEmptyBody}) {
    const std::string authorization = sign(method, std::string(kBucket) + target, headers).back();
    return authorization.substr(authorization.rfind('=') + 1);
  }
};

TEST_F(S3Signature, MatchesAmazonsExampleOfADownload) {
  const std::string authorization =
      "Authorization: AWS4-HMAC-SHA256 "
      "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
      "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
      "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41";
  EXPECT_EQ(sign("GET", std::string(kBucket) + "/test.txt", {"Range: bytes=0-9", kEmptyBody}),
            (std::vector<std::string>{"Range: bytes=0-9", kEmptyBody,
                                      "Host: examplebucket.s3.amazonaws.com",
                                      "x-amz-date: 20130524T000000Z", authorization}));
}

TEST_F(S3Signature, MatchesAmazonsExampleOfAnUploadHoweverItsHeadersAreSpaced) {
  const std::string body =
      "x-amz-content-sha256: 44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072";
  for (const char* const date :
       {"Date: Fri, 24 May 2013 00:00:00 GMT", "DATE:  Fri,   24 May 2013 00:00:00 GMT "}) {
    EXPECT_EQ(signature("PUT", "/test%24file.text",
                        {"x-amz-storage-class: REDUCED_REDUNDANCY", body, date}),
              "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  }
}

TEST_F(S3Signature, MatchesAmazonsExamplesOfQueries) {
  EXPECT_EQ(signature("GET", "/?lifecycle="),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  EXPECT_EQ(signature("GET", "/?max-keys=2&prefix=J"),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST_F(S3Signature, OmitsOnlyTheDefaultPortFromTheHost) {
  const auto host = [](const char* url) { return sign("GET", url).at(1); };
  EXPECT_EQ(host("https://localhost:443/a"), "Host: localhost");
  EXPECT_EQ(host("http://[::1]:80/a"), "Host: [::1]");
  EXPECT_EQ(host("http://localhost:443/a"), "Host: localhost:443");
  EXPECT_EQ(host("http://localhost:8080/a"), "Host: localhost:8080");
}

TEST(S3SignedRequest, CoversAContinuationTokenWithAPlusAsItIsSent) {
  MockS3 mock;
  mock.on_request([](MockRequest& request) -> std::optional<MockResponse> {
    if (request.query.starts_with("continuation-token=")) return std::nullopt;
    return MockResponse{200,
                        "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>"
                        "a+b/c=</NextContinuationToken></ListBucketResult>"};
  });
  ASSERT_OK(open_s3("s3://logs", mock.endpoint()).value()->list("", "", {}));

  const MockRequest sent = mock.requests().at(1);
  ASSERT_EQ(sent.query, "continuation-token=a%2Bb%2Fc%3D&list-type=2&prefix=");
  std::tm time{};
  ASSERT_NE(::strptime(sent.header("x-amz-date").c_str(), "%Y%m%dT%H%M%SZ", &time), nullptr);
  const s3::HttpRequest received{
      .url = "http://" + sent.header("host") + sent.path + '?' + sent.query,
      .headers = {"x-amz-content-sha256: UNSIGNED-PAYLOAD", "x-amz-security-token: hidden-token"},
      .signer = {"us-east-1", "hidden-id", "hidden-secret"}};
  EXPECT_EQ("Authorization: " + sent.header("authorization"),
            s3::sign_request(received, ::timegm(&time)).value().back());
}

// A server refuses a signature that is older than 15 minutes, and one attempt can take that long.
TEST(S3SignedRequest, IsSignedAgainForEachAttempt) {
  MockS3 mock;
  mock.on_request([is_first = true](MockRequest&) mutable -> std::optional<MockResponse> {
    if (!std::exchange(is_first, false)) return std::nullopt;
    const std::time_t arrival = std::time(nullptr);
    EXPECT_TRUE(eventually([arrival] { return std::time(nullptr) > arrival; }));
    return s3_error(503, "SlowDown");
  });
  const auto store =
      open_s3("s3://logs", mock.endpoint(), sample_credentials(), 600, {.first_pause = {}}).value();
  ASSERT_OK(store->remove("a", {}));

  const std::vector<MockRequest> sent = mock.requests();
  EXPECT_GT(sent.at(1).header("x-amz-date"), sent.at(0).header("x-amz-date"));
}

}  // namespace
}  // namespace oncelog::test
