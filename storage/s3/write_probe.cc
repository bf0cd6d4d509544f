// Sends writes that must fail, and their counterparts that must succeed.
#include "storage/s3/write_probe.h"

#include <span>
#include <string>
#include <string_view>

#include "storage/base/base64.h"
#include "storage/io/entropy.h"

namespace oncelog::s3 {
namespace {

ObjectSource source_of(std::string_view text) {
  return ObjectSource::of(std::as_bytes(std::span(text)));
}

class WriteProbe {
 public:
  WriteProbe(S3Client& client, const std::string& key, const std::stop_token& stop)
      : client_(client), stop_(stop), key_(key) {}

  Result<WriteSupport> run() {
    ONCELOG_TRY_ASSIGN(const std::string version, choose_checksum());
    const PutCondition current{PutCondition::Kind::kVersion, version};
    ONCELOG_TRY(require_refusal({PutCondition::Kind::kAbsent}, "If-None-Match"));
    ONCELOG_TRY(choose_quoting(current));
    ONCELOG_TRY(remove());
    ONCELOG_TRY_ASSIGN(const HttpResponse response, put(current));
    if (!is_failed_condition(response)) ONCELOG_TRY(require_success(response));
    // A repeated write can be refused because its first attempt has created the object.
    support_.matches_existing_only =
        is_missing_key(response) || (!response.ok() && !response.is_repeated);
    return support_;
  }

  bool has_object() const { return has_object_; }

  Status remove() {
    has_object_ = false;
    return client_.remove(key_, stop_);
  }

 private:
  static constexpr std::string_view kContent = "probe";
  static constexpr const char* kOtherVersion = "\"0123456789abcdef0123456789abcdef\"";

  /// Sends kContent with the checksum of `claimed`.
  Result<HttpResponse> put(const PutCondition& condition, std::string_view claimed = kContent) {
    ONCELOG_TRY_ASSIGN(const std::string checksum,
                       checksum_header(support_.checksum, source_of(claimed), stop_));
    auto response =
        client_.put(key_, source_of(kContent), checksum, support_.adapt(condition), stop_);
    if (response.ok() &&
        (response->ok() || (response->is_repeated && is_failed_condition(*response))))
      has_object_ = true;
    return response;
  }

  /// Creates the object and returns its version. A server that does not know a checksum either
  /// ignores it, or refuses the right value too.
  Result<std::string> choose_checksum() {
    for (const Checksum checksum : {Checksum::kCrc32c, Checksum::kMd5}) {
      support_.checksum = checksum;
      ONCELOG_TRY_ASSIGN(const HttpResponse right, put({}));
      const bool is_unknown = right.status == 400 || right.status == 501;
      if (is_unknown && checksum == Checksum::kCrc32c) continue;
      ONCELOG_TRY(require_success(right));
      ONCELOG_TRY_ASSIGN(const HttpResponse wrong, put({}, "other"));
      if (wrong.status == 400) return right.etag;
      ONCELOG_TRY(require_success(wrong));
    }
    return unsafe("stores an object whose CRC-32C or Content-MD5 is wrong");
  }

  /// The chosen form must refuse another version, and accept the current one.
  Status choose_quoting(const PutCondition& current) {
    for (const bool is_quoted : {true, false}) {
      support_.matches_quoted = is_quoted;
      ONCELOG_TRY(require_refusal({PutCondition::Kind::kVersion, kOtherVersion}, "If-Match"));
      ONCELOG_TRY_ASSIGN(const HttpResponse response, put(current));
      if (response.status != 412) return require_success(response);
    }
    return unsafe("refuses If-Match with the current ETag (HTTP 412)");
  }

  Status require_success(const Result<HttpResponse>& response) const {
    if (!response.ok()) return response.error();
    if (!response->ok()) return client_.refusal("PUT", key_, *response);
    if (response->etag.empty()) return unsafe("returns no ETag");
    return {};
  }

  Status require_refusal(const PutCondition& condition, const std::string& header) {
    ONCELOG_TRY_ASSIGN(const HttpResponse response, put(condition));
    if (is_failed_condition(response)) return {};
    if (response.ok() || response.status == 501)
      return unsafe("does not enforce conditional writes with " + header);
    return client_.refusal("PUT", key_, response);
  }

  Error unsafe(const std::string& fault) const {
    return client_.error(ErrorCode::kRemoteUnavailable,
                         client_.peer() + ' ' + fault + ", so nothing is uploaded to it", "");
  }

  S3Client& client_;
  const std::stop_token& stop_;
  const std::string& key_;
  bool has_object_ = false;
  WriteSupport support_;
};

}  // namespace

PutCondition WriteSupport::adapt(PutCondition condition) const {
  if (!matches_quoted) std::erase(condition.version, '"');
  return condition;
}

std::string make_probe_key() {
  const std::string entropy = system_entropy();
  return "oncelog-probe-" + encode_base64(std::as_bytes(std::span(entropy)), Base64::kUrl);
}

Result<WriteSupport> probe_writes(S3Client& client, const std::string& key,
                                  const std::stop_token& stop) {
  WriteProbe probe(client, key, stop);
  Result<WriteSupport> support = probe.run();
  if (probe.has_object()) static_cast<void>(probe.remove());  // a leftover is harmless
  return support;
}

}  // namespace oncelog::s3
