// The S3 client against servers that fail, stall or lack a feature.
#include <cstdlib>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/remote.h"

#include "storage/s3/s3_client.h"
#include "tests/storage/s3/buckets.h"
#include "tests/storage/s3/mock_s3.h"
#include "tests/support/assert_ok.h"
#include "tests/support/waiting.h"

namespace oncelog::test {
namespace {

using Reply = std::optional<MockResponse>;

class S3Requests : public ::testing::Test {
 protected:
  void ignore_headers(const std::vector<std::string>& names) {
    mock_.on_request([names](MockRequest& request) -> Reply {
      for (const std::string& name : names)
        request.headers.erase(name);
      return std::nullopt;
    });
  }

  MockS3 mock_;
  std::shared_ptr<ObjectStore> store_ = open_s3("s3://logs/p", mock_.endpoint()).value();
};

std::string page_of(const std::string& contents, const char* truncated = "false") {
  return "<ListBucketResult xmlns=\"x\"><IsTruncated>" + std::string(truncated) + "</IsTruncated>" +
         contents + "</ListBucketResult>";
}

std::string entry_of(const std::string& key, const std::string& size = "1") {
  return "<Contents><Key>" + key + "</Key><Size>" + size + "</Size></Contents>";
}

TEST_F(S3Requests, DeleteManyObjectsTogetherOrElseOneByOne) {
  const std::vector<std::string> keys{"a", "b"};
  EXPECT_OK(store_->remove_many(keys, {}));
  EXPECT_EQ(mock_.requests().size(), 1U);
  for (const MockResponse& refusal :
       {s3_error(501, "NotImplemented"),
        MockResponse{200, "<DeleteResult><Error><Key>p/b</Key></Error></DeleteResult>"}}) {
    ASSERT_OK(put_text(*store_, "b", "1"));
    mock_.on_request([refusal](MockRequest& request) {
      return request.method == "POST" ? Reply(refusal) : Reply();
    });
    EXPECT_OK(store_->remove_many(keys, {}));
    EXPECT_TRUE(mock_.objects().empty());
  }
}

TEST_F(S3Requests, AreNotSentForAKeyThatWouldReachAnotherObject) {
  ASSERT_OK(put_text(*store_, "a../..b/.c", "1"));
  const std::size_t sent = mock_.requests().size();
  for (const std::string key : {"..", "../a", "a/../b", "./a", "a/."}) {
    EXPECT_ERROR(ErrorCode::kInvalidArgument, put_text(*store_, key, "1"));
    EXPECT_ERROR(ErrorCode::kInvalidArgument, store_->remove(key, {}));
    EXPECT_ERROR(ErrorCode::kInvalidArgument, store_->remove_many(std::vector{key, key}, {}));
  }
  EXPECT_EQ(mock_.requests().size(), sent);
}

TEST_F(S3Requests, OfFailedProbesLeaveOneObject) {
  mock_.on_request([](MockRequest& request) {
    return request.method == "DELETE" ? Reply(s3_error(403, "AccessDenied")) : Reply();
  });
  for (int attempt = 0; attempt < 3; ++attempt)
    EXPECT_ERROR(ErrorCode::kRemoteUnavailable, put_text(*store_, "a", "1"));
  EXPECT_EQ(mock_.objects().size(), 1U);
}

TEST_F(S3Requests, OmitTheQuotesOfAnETagIfTheServerRefusesThem) {
  mock_.on_request([](MockRequest& request) -> Reply {
    const std::string tag = request.header("if-match");
    if (tag.starts_with('"')) return s3_error(412, "PreconditionFailed");
    if (!tag.empty()) request.headers["if-match"] = '"' + tag + '"';
    return std::nullopt;
  });
  ASSERT_OK(put_text(*store_, "a", "1"));
  const auto ignore = [](std::span<const std::byte>) { return Status(); };
  const PutCondition first{PutCondition::Kind::kVersion, store_->get("a", {}, ignore, {}).value()};

  EXPECT_OK(put_text(*store_, "a", "2", first));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put_text(*store_, "a", "3", first));
}

TEST(S3Checksum, MatchesKnownValues) {
  const auto header = [](s3::Checksum kind, const std::string& text) {
    return s3::checksum_header(kind, chunks_of(text), {}).value();
  };
  EXPECT_EQ(header(s3::Checksum::kCrc32c, "123456789"), "x-amz-checksum-crc32c: 4waSgw==");
  EXPECT_EQ(header(s3::Checksum::kMd5, varied_text(0)), "Content-MD5: 1B2M2Y8AsgTpgAmY7PhCfg==");
  EXPECT_EQ(header(s3::Checksum::kMd5, varied_text(55)), "Content-MD5: aRLuZf/y2fnOJQjN34vNoA==");
  EXPECT_EQ(header(s3::Checksum::kMd5, varied_text(56)), "Content-MD5: Uf3RrNpyQF39+gP8uFiW1w==");
  EXPECT_EQ(header(s3::Checksum::kMd5, varied_text(64)), "Content-MD5: stP1a8GX/ZhdWWUHm15xSA==");
  EXPECT_EQ(header(s3::Checksum::kMd5, varied_text(300000)),
            "Content-MD5: NPrfKXWDTpo1fsQdPm3wZw==");
}

TEST_F(S3Requests, AreSignedForTheRegion) {
  Variables variables = sample_credentials();
  variables["AWS_REGION"] = "eu-west-1";
  ASSERT_OK(open_s3("s3://logs/p", mock_.endpoint(), variables).value()->remove("t-0/a", {}));
  const MockRequest request = mock_.requests().at(0);
  const std::string authorization = request.header("authorization");
  EXPECT_EQ(request.method + ' ' + request.path, "DELETE /logs/p/t-0/a");
  EXPECT_TRUE(authorization.starts_with("AWS4-HMAC-SHA256 Credential=hidden-id/"));
  EXPECT_NE(authorization.find("/eu-west-1/s3/aws4_request"), std::string::npos);
  EXPECT_NE(authorization.find("x-amz-security-token"), std::string::npos);
  EXPECT_EQ(request.header("x-amz-security-token"), "hidden-token");
}

TEST_F(S3Requests, ShareOneConnectionAndOneProbe) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  const std::size_t before = mock_.requests().size();
  ASSERT_OK(put_text(*store_, "a", "2", unchanged(*store_, "a")));
  EXPECT_ERROR(ErrorCode::kNotFound, get_text(*store_, "b"));
  ASSERT_OK(store_->list("", "", {}));
  EXPECT_EQ(mock_.requests().size() - before, 4U);
  EXPECT_EQ(mock_.connection_count(), 1U);
  EXPECT_EQ(mock_.objects(), (Variables{{"p/a", "2"}}));
}

TEST_F(S3Requests, ReadAnUploadOnceIfTheServerChecksCrc32c) {
  const std::string text = "1";
  ObjectSource source = chunks_of(text);
  int reads = 0;
  source.chunk = [&reads, inner = source.chunk](std::size_t index) {
    ++reads;
    return inner(index);
  };
  ASSERT_OK(store_->put("a", source, {}, {}));
  EXPECT_EQ(reads, 1);
  EXPECT_NE(mock_.requests().back().header("x-amz-checksum-crc32c"), "");
}

TEST_F(S3Requests, UseMd5IfTheServerIgnoresCrc32c) {
  ignore_headers({"x-amz-checksum-crc32c"});
  ASSERT_OK(put_text(*store_, "a", varied_text(300'000)));
  EXPECT_NE(mock_.requests().back().header("content-md5"), "");
}

TEST_F(S3Requests, UseMd5IfTheServerRejectsCrc32c) {
  mock_.on_request([](MockRequest& request) -> Reply {
    if (!request.headers.contains("x-amz-checksum-crc32c")) return std::nullopt;
    return s3_error(501, "NotImplemented");
  });
  ASSERT_OK(put_text(*store_, "a", "1"));
  EXPECT_NE(mock_.requests().back().header("content-md5"), "");
}

TEST_F(S3Requests, RefuseAServerThatIgnoresChecksumsOrConditions) {
  ignore_headers({"x-amz-checksum-crc32c", "content-md5"});
  EXPECT_TRUE(is_outage(put_text(*store_, "a", "1"), "Content-MD5 is wrong"));
  ignore_headers({"if-none-match"});
  EXPECT_TRUE(is_outage(put_text(*store_, "a", "1"), "conditional writes with If-None-Match"));
  ignore_headers({"if-match"});
  EXPECT_TRUE(is_outage(put_text(*store_, "a", "1"), "conditional writes with If-Match"));
  EXPECT_EQ(mock_.objects(), Variables{});
}

TEST_F(S3Requests, NeverTakeAnOutageDuringTheProbeForARefusal) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  const std::size_t probe_requests = mock_.requests().size() - 1;
  for (std::size_t failing = 0; failing < probe_requests; ++failing) {
    const auto store = open_s3("s3://logs", mock_.endpoint()).value();
    mock_.on_request([left = failing](MockRequest&) mutable -> Reply {
      return left-- == 0 ? Reply(s3_error(503, "SlowDown")) : std::nullopt;
    });
    EXPECT_TRUE(is_outage(put_text(*store, "a", "1"), "HTTP 503 SlowDown")) << failing;
    EXPECT_OK(put_text(*store, "a", "1"));
  }
}

TEST_F(S3Requests, CheckThatAnObjectExistsIfIfMatchDoesNot) {
  mock_.on_request([exists = false](MockRequest& request) mutable -> Reply {
    if (!exists) request.headers.erase("if-match");
    if (request.method != "GET") exists = request.method == "PUT";
    return std::nullopt;
  });
  ASSERT_OK(put_text(*store_, "a", "1"));
  ASSERT_OK(put_text(*store_, "a", "2", unchanged(*store_, "a")));
  const PutCondition removed = unchanged(*store_, "a");
  ASSERT_OK(store_->remove("a", {}));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put_text(*store_, "a", "3", removed));
  EXPECT_EQ(mock_.objects(), Variables{});
}

TEST_F(S3Requests, TakeAConflictForAFailedCondition) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  mock_.always(s3_error(409, "ConditionalRequestConflict"));
  EXPECT_ERROR(ErrorCode::kAlreadyExists,
               put_text(*store_, "b", "1", {PutCondition::Kind::kAbsent}));
  EXPECT_TRUE(is_outage(put_text(*store_, "b", "1"), "HTTP 409"));
}

TEST_F(S3Requests, RepeatAnUploadIfAnIdleConnectionWasClosed) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  mock_.on_request([is_first = true](MockRequest&) mutable -> Reply {
    if (!std::exchange(is_first, false)) return std::nullopt;
    return MockResponse{.delivery = MockResponse::Delivery::kClose};
  });
  ASSERT_OK(put_text(*store_, "no-continue", varied_text(300'000)));
  EXPECT_TRUE(mock_.objects().at("p/no-continue") == varied_text(300'000));
}

TEST_F(S3Requests, DoNotTakeAnother404ForAMissingObject) {
  mock_.always({404, "<html>Not Found</html>"});
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), mock_.endpoint()));
  EXPECT_TRUE(is_outage(store_->remove("a", {}), "HTTP 404"));
}

TEST_F(S3Requests, NameAnEndpointThatDoesNotRespond) {
  mock_.always({.delivery = MockResponse::Delivery::kClose});
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), mock_.endpoint() + " (remote.storage.endpoint)"));
}

TEST_F(S3Requests, NameTheRegionOfTheBucket) {
  mock_.always(s3_error(400, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>"));
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "us-east-1, but the bucket is in eu-west-1"));
  mock_.always({301, "", "x-amz-bucket-region: eu-west-2\r\n"});
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "us-east-1, but the bucket is in eu-west-2"));
}

TEST_F(S3Requests, DoNotQuoteWhatTheServerEchoes) {
  mock_.always(s3_error(403, "SignatureDoesNotMatch", "<Message>token:hidden-token</Message>"));
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "HTTP 403 SignatureDoesNotMatch"));
  mock_.always(s3_error(403, "bad token: hidden-token"));
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "HTTP 403;"));
}

TEST_F(S3Requests, FollowNoRedirectAndUseNoProxy) {
  const MockS3 other;
  mock_.always({307, "", "Location: " + other.endpoint() + "/logs/p/a\r\n"});
  ::unsetenv("no_proxy");
  ::unsetenv("NO_PROXY");
  ::setenv("http_proxy", other.endpoint().c_str(), 1);
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "HTTP 307"));
  ::unsetenv("http_proxy");
  EXPECT_EQ(other.connection_count(), 0U);
}

TEST_F(S3Requests, RejectOtherBytesThanWereRequested) {
  for (const MockResponse& response :
       {MockResponse{200, "01"}, MockResponse{206, "23"},
        MockResponse{206, "01", "Content-Range: bytes 0-1/9\r\n"},
        MockResponse{206, "234", "Content-Range: bytes 2-4/9\r\n"}}) {
    mock_.always(response);
    EXPECT_TRUE(is_outage(get_text(*store_, "a", {2, 2}), "other bytes")) << response.headers;
  }
}

TEST_F(S3Requests, RejectAnIncompleteOrEndlessResponse) {
  mock_.always({200, "0123", "ETag: \"1\"\r\n", MockResponse::Delivery::kHalf});
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "failed"));
  mock_.always({200, "0123"});
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "no ETag"));
  mock_.always({500, std::string(9 << 20, 'x')});
  EXPECT_TRUE(is_outage(get_text(*store_, "a"), "exceeds"));
}

TEST_F(S3Requests, RejectAnInvalidListing) {
  const std::string valid = page_of(entry_of("p/b"));
  for (const std::string& xml :
       {std::string(), std::string("<html></html>"), valid.substr(0, valid.size() - 5),
        page_of(entry_of("q/b")), page_of(entry_of("p/c") + entry_of("p/b")),
        page_of(entry_of("p/a")), page_of(entry_of("p/b", "x")), page_of("", "true")}) {
    mock_.always({200, xml});
    EXPECT_TRUE(is_outage(store_->list("", "a", {}), "listing")) << xml;
  }
}

TEST_F(S3Requests, FindAllLogsOnAServerThatListsByDirectory) {
  const auto log = [](const std::string& name) {
    return entry_of("p/" + name + "/AAAAAAAAQACAAAAAAAAAAQ/manifest");
  };
  mock_.on_request([log](MockRequest& request) -> Reply {
    if (request.query.empty()) return std::nullopt;
    const bool is_first = !request.query.contains("start-after=p%2Ft-1-0%2F");
    return MockResponse{
        200, is_first ? page_of(log("t-1") + log("t-1-0"), "true") : page_of(log("t-1-0-0"))};
  });

  const std::vector<RemoteLog> logs = list_remote_logs(*store_).value();

  ASSERT_EQ(logs.size(), 3U);
  EXPECT_EQ(to_string(logs.front().id.name), "t-1-0-0");
  mock_.always({200, page_of(log("t-1") + log("t-2"), "true")});
  EXPECT_TRUE(is_outage(list_remote_logs(*store_), "repeats"));
}

TEST_F(S3Requests, ContinueAfterAnEmptyPageAndDecodeKeys) {
  mock_.on_request([](MockRequest& request) -> Reply {
    if (request.query == "continuation-token=1%2F%3D&list-type=2&prefix=p%2F")
      return MockResponse{200, page_of(entry_of("p/a&amp;lt;&#34;&#x9;&b;"))};
    return MockResponse{
        200,
        page_of(entry_of("p/") + "<NextContinuationToken>1/=</NextContinuationToken>", "true")};
  });
  const ObjectList page = store_->list("", "", {}).value();
  ASSERT_EQ(page.entries.size(), 1U);
  EXPECT_EQ(page.entries[0].key, "a&lt;\"\t&b;");
}

TEST_F(S3Requests, EndAtAStopWhileTheServerHangs) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  mock_.always({.delivery = MockResponse::Delivery::kHang});
  const std::size_t before = mock_.requests().size();
  std::jthread writer([&](const std::stop_token& stop) {
    EXPECT_TRUE(is_outage(store_->put("a", chunks_of("2"), {}, stop), "stopped"));
  });
  ASSERT_TRUE(eventually([&] { return mock_.requests().size() > before; }));
  mock_.on_request(nullptr);
  EXPECT_EQ(get_text(*store_, "a").value(), "1");  // other requests do not wait
}

TEST_F(S3Requests, PassOnAnExceptionOfTheSink) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  const auto fail = [](std::span<const std::byte>) -> Status { throw std::length_error("sink"); };
  EXPECT_THROW(static_cast<void>(store_->get("a", {}, fail, {})), std::length_error);
  EXPECT_OK(get_text(*store_, "a"));
}

}  // namespace
}  // namespace oncelog::test
