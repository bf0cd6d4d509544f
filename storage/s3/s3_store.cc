// Maps the calls of ObjectStore to S3's requests, and checks the responses.
#include "storage/s3/s3_store.h"

#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/base/thread_annotations.h"
#include "storage/s3/credential_chain.h"
#include "storage/s3/libcrypto.h"
#include "storage/s3/libcurl.h"
#include "storage/s3/s3_client.h"
#include "storage/s3/s3_text.h"
#include "storage/s3/write_probe.h"

namespace oncelog::s3 {
namespace {

/// Amazon returns empty pages while it skips the delete markers of a versioned bucket.
constexpr int kEmptyPagesMax = 1000;

/// Whether the response's body begins at the start of `range`.
bool begins_at(const ObjectRange& range, const HttpResponse& response) {
  if (response.status == 200) return range.position == 0;
  return response.status == 206 && range.bytes >= 0 &&
         response.content_range.starts_with("bytes " + std::to_string(range.position) + '-');
}

/// SeaweedFS sorts each directory by itself, so only the keys of one directory are comparable.
bool may_follow(std::string_view key, std::string_view previous) {
  return key > previous ||
         key.substr(0, key.rfind('/') + 1) != previous.substr(0, previous.rfind('/') + 1);
}

/// Returns nothing unless `xml` is a complete page of ordered keys under `root` + `prefix`.
std::optional<ObjectList> parse_listing(std::string_view xml, const std::string& root,
                                        const std::string& prefix, std::string last_key) {
  const std::string truncated = xml_text(xml, "IsTruncated");
  if (truncated != "true" && truncated != "false") return std::nullopt;
  if (!xml.contains("</ListBucketResult>")) return std::nullopt;
  ObjectList page{.entries = {}, .is_truncated = truncated == "true"};
  for (const std::string_view contents : xml_elements(xml, "Contents")) {
    const std::string key = xml_text(contents, "Key");
    if (key == root) continue;  // web consoles create such an object for a folder
    if (!key.starts_with(root + prefix)) return std::nullopt;
    ObjectEntry entry{.key = key.substr(root.size()), .size = -1};
    const std::string size = xml_text(contents, "Size");
    std::from_chars(size.data(), size.data() + size.size(), entry.size);
    if (!may_follow(entry.key, last_key) || entry.size < 0) return std::nullopt;
    last_key = entry.key;
    page.entries.push_back(std::move(entry));
  }
  return page;
}

class S3Store final : public ObjectStore {
 public:
  S3Store(const Address& address, std::unique_ptr<HttpClient> http,
          std::unique_ptr<CredentialSource> credentials)
      : client_(address, std::move(http), std::move(credentials)) {}

  Status put(const std::string& key, const ObjectSource& source, const PutCondition& condition,
             const std::stop_token& stop) override {
    ONCELOG_TRY_ASSIGN(const WriteSupport support, write_support(stop));
    ONCELOG_TRY_ASSIGN(const std::string checksum, checksum_header(support.checksum, source, stop));
    const auto check_exists = [&]() -> Status {
      if (condition.kind != PutCondition::Kind::kVersion || support.matches_existing_only)
        return {};
      // Such a server can still recreate an object that is removed between these two requests.
      const auto ignore = [](std::span<const std::byte>) { return Status(); };
      const Result<std::string> found = get(key, {.position = 0, .bytes = 1}, ignore, stop);
      if (found.ok()) return {};
      return found.error().code == ErrorCode::kNotFound ? changed(key) : found.error();
    };
    ONCELOG_TRY_ASSIGN(
        const HttpResponse response,
        client_.put(key, source, checksum, support.adapt(condition), stop, check_exists));
    if (response.ok()) return {};
    if (condition.kind == PutCondition::Kind::kNone || !is_failed_condition(response))
      return client_.refusal("PUT", key, response);
    if (!response.is_repeated) return changed(key);
    return client_.error(
        ErrorCode::kRemoteUnavailable,
        "the object has changed, possibly by an earlier attempt of this write: " + response.refusal,
        key);
  }

  Result<std::string> get(const std::string& key, const ObjectRange& range, const ObjectSink& sink,
                          const std::stop_token& stop) override {
    const bool is_whole = range.bytes < 0;
    HttpRequest request{.url = client_.url_of(key)};
    if (!is_whole) {
      request.headers.push_back("Range: bytes=" + std::to_string(range.position) + '-' +
                                std::to_string(range.position + range.bytes - 1));
    }
    std::int64_t received = 0;
    request.sink = [&](const HttpResponse& head, std::span<const std::byte> bytes) -> Status {
      received += std::ssize(bytes);
      if (begins_at(range, head) && (is_whole || received <= range.bytes)) return sink(bytes);
      return invalid_response("other bytes than were requested", key);
    };
    ONCELOG_TRY_ASSIGN(const HttpResponse response, client_.send(std::move(request), stop));
    if (is_missing_key(response)) return client_.error(ErrorCode::kNotFound, "no such object", key);
    if (response.status == 416 && !is_whole) return std::string();  // past the object's end
    if (!response.ok()) return client_.refusal("GET", key, response);
    if (is_whole && response.etag.empty()) return invalid_response("no ETag", key);
    return response.etag;
  }

  Result<ObjectList> list(const std::string& prefix, const std::string& start_after,
                          const std::stop_token& stop) override {
    const std::string& root = client_.address().prefix;
    std::string query = "list-type=2&prefix=" + percent_encode(root + prefix);
    // MinIO lists nothing after a key that lacks the prefix.
    if (!start_after.empty() && start_after >= prefix)
      query += "&start-after=" + percent_encode(root + start_after);
    std::string continuation;
    for (int pages = 0; pages < kEmptyPagesMax; ++pages) {
      const std::string url = client_.address().bucket_url + "/?" + continuation + query;
      ONCELOG_TRY_ASSIGN(const HttpResponse response, client_.send({.url = url}, stop));
      if (!response.ok()) return client_.refusal("GET", prefix, response);
      std::optional<ObjectList> page = parse_listing(response.body, root, prefix, start_after);
      if (!page) break;
      if (!page->entries.empty() || !page->is_truncated) return *std::move(page);
      const std::string token = xml_text(response.body, "NextContinuationToken");
      if (token.empty()) break;
      continuation = "continuation-token=" + percent_encode(token) + '&';
    }
    return invalid_response("an invalid or unsorted listing", prefix);
  }

  Status remove(const std::string& key, const std::stop_token& stop) override {
    return client_.remove(key, stop);
  }

  /// Single requests work on every server, and their errors name the object and the cause.
  Status remove_many(std::span<const std::string> keys, const std::stop_token& stop) override {
    ONCELOG_TRY_ASSIGN(const bool is_done, client_.remove_together(keys, stop));
    return is_done ? Status() : ObjectStore::remove_many(keys, stop);
  }

  std::string location() const override { return client_.address().location(); }

 private:
  /// Concurrent first writes each probe, because a wait for another's probe would ignore `stop`.
  Result<WriteSupport> write_support(const std::stop_token& stop) {
    std::string key;
    {
      const MutexLock lock(mutex_);
      if (support_) return *support_;
      if (probe_keys_.empty()) probe_keys_.push_back(make_probe_key());
      key = std::move(probe_keys_.back());
      probe_keys_.pop_back();
    }
    Result<WriteSupport> support = probe_writes(client_, key, stop);
    const MutexLock lock(mutex_);
    probe_keys_.push_back(std::move(key));
    if (support.ok()) support_ = *support;
    return support;
  }

  Error changed(const std::string& key) const {
    return client_.error(ErrorCode::kAlreadyExists, "the object has changed", key);
  }

  Error invalid_response(const char* content, const std::string& key) const {
    return client_.error(ErrorCode::kRemoteUnavailable, client_.peer() + " returned " + content,
                         key);
  }

  S3Client client_;
  Mutex mutex_;
  std::optional<WriteSupport> support_ ONCELOG_GUARDED_BY(mutex_);
  /// Those that are not in use. A failed probe may leave its object, which the next one replaces.
  std::vector<std::string> probe_keys_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace

Result<std::shared_ptr<ObjectStore>> make_store(const Address& address,
                                                const Environment& environment,
                                                HttpOptions options) {
  ONCELOG_TRY(load_libcurl());
  ONCELOG_TRY(load_libcrypto());
  options.ca_file = address.ca_file;
  auto http = std::make_unique<HttpClient>(std::move(options));
  ONCELOG_TRY_ASSIGN(auto credentials, find_credentials(environment, address, *http));
  return std::shared_ptr<ObjectStore>(
      std::make_shared<S3Store>(address, std::move(http), std::move(credentials)));
}

}  // namespace oncelog::s3
