// Adds credentials, checksums and conditions to requests.
#include "storage/s3/s3_client.h"

#include <array>
#include <span>

#include "storage/base/base64.h"
#include "storage/s3/libcrypto.h"
#include "storage/s3/s3_text.h"

namespace oncelog::s3 {

Result<std::string> checksum_header(Checksum kind, const ObjectSource& source,
                                    const std::stop_token& stop) {
  if (kind == Checksum::kCrc32c) {
    std::array<std::byte, 4> big_endian{};
    for (std::size_t i = 0; i < big_endian.size(); ++i)
      big_endian[i] = static_cast<std::byte>(source.crc32c >> (24 - 8 * i));
    return "x-amz-checksum-crc32c: " + encode_base64(big_endian);
  }
  ONCELOG_TRY_ASSIGN(Digest md5, Digest::start(Digest::Kind::kMd5));
  for (std::size_t index = 0; !stop.stop_requested(); ++index) {
    ONCELOG_TRY_ASSIGN(const std::span<const std::byte> chunk, source.chunk(index));
    if (chunk.empty()) {
      ONCELOG_TRY_ASSIGN(const std::string hash, std::move(md5).finish());
      return "Content-MD5: " + encode_base64(std::as_bytes(std::span(hash)));
    }
    md5.update(chunk);
  }
  return make_error(ErrorCode::kRemoteUnavailable, "the upload was stopped");
}

bool is_missing_key(const HttpResponse& response) {
  return response.status == 404 && xml_text(response.body, "Code") == "NoSuchKey";
}

bool is_failed_condition(const HttpResponse& response) {
  return response.status == 412 || response.status == 409 || is_missing_key(response);
}

std::string S3Client::url_of(const std::string& key) const {
  return address_.bucket_url + '/' + address_.prefix + percent_encode(key, "/");
}

Result<HttpResponse> S3Client::send(HttpRequest request, const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const Credentials credentials, credentials_->current(stop));
  request.signer = {address_.region, credentials.key_id, credentials.secret};
  request.secrets = {credentials.key_id, credentials.secret, credentials.session_token};
  request.headers.emplace_back("x-amz-content-sha256: UNSIGNED-PAYLOAD");
  if (!credentials.session_token.empty())
    request.headers.push_back("x-amz-security-token: " + credentials.session_token);
  return http_->send(request, peer(), stop);
}

Result<HttpResponse> S3Client::put(const std::string& key, const ObjectSource& source,
                                   const std::string& checksum, const PutCondition& condition,
                                   const std::stop_token& stop,
                                   std::function<Status()> precondition) {
  HttpRequest request{.method = "PUT", .url = url_of(key), .headers = {checksum}, .body = &source};
  request.precondition = std::move(precondition);
  if (condition.kind == PutCondition::Kind::kAbsent)
    request.headers.emplace_back("If-None-Match: *");
  if (condition.kind == PutCondition::Kind::kVersion) {
    // libcurl would drop an empty header, and make the write unconditional.
    if (condition.version.empty() ||
        condition.version.find_first_of(" \t\r\n") != std::string::npos)
      return error(ErrorCode::kAlreadyExists, "the expected version is not an ETag", key);
    request.headers.push_back("If-Match: " + condition.version);
  }
  return send(std::move(request), stop);
}

Status S3Client::remove(const std::string& key, const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const HttpResponse response,
                     send({.method = "DELETE", .url = url_of(key)}, stop));
  if (response.ok() || is_missing_key(response)) return {};
  return refusal("DELETE", key, response);
}

Result<bool> S3Client::remove_together(std::span<const std::string> keys,
                                       const std::stop_token& stop) {
  std::string xml = "<Delete><Quiet>true</Quiet>";
  for (const std::string& key : keys) {
    if (!is_name(address_.prefix + key, "._-/")) return false;  // XML cannot express every key
    if ((key + '/').contains("./")) return false;               // `remove` checks such a key
    xml.append("<Object><Key>").append(address_.prefix).append(key).append("</Key></Object>");
  }
  xml += "</Delete>";
  const ObjectSource body = ObjectSource::of(std::as_bytes(std::span(xml)));
  const Result<std::string> checksum = checksum_header(Checksum::kMd5, body, stop);
  if (!checksum.ok()) return false;  // a system with only FIPS algorithms has no MD5
  HttpRequest request{.method = "POST",
                      .url = address_.bucket_url + "/?delete=",
                      .headers = {*checksum},
                      .body = &body};
  ONCELOG_TRY_ASSIGN(const HttpResponse response, send(std::move(request), stop));
  return response.ok() && response.body.contains("<DeleteResult") &&
         xml_elements(response.body, "Error").empty();
}

Error S3Client::error(ErrorCode code, std::string message, const std::string& key) const {
  return make_error(code, std::move(message)).at(address_.location() + '/' + key);
}

Error S3Client::refusal(const char* method, const std::string& key,
                        const HttpResponse& response) const {
  return error(ErrorCode::kRemoteUnavailable,
               method + (" to " + peer()) + " returned " + response.refusal + advice(response),
               key);
}

std::string S3Client::advice(const HttpResponse& response) const {
  const std::string code = xml_text(response.body, "Code");
  if (code == "NoSuchBucket" || code == "InvalidBucketName")
    return "; the bucket " + address_.bucket + " of remote.storage.url does not exist";
  if (code == "RequestTimeTooSkewed") return "; check this machine's clock";
  const std::string region = identifier_or_empty(
      response.bucket_region.empty() ? xml_text(response.body, "Region") : response.bucket_region);
  if (!region.empty() && region != address_.region)
    return "; remote.storage.region is " + address_.region + ", but the bucket is in " + region;
  if (response.status / 100 == 3 || code == "AuthorizationHeaderMalformed")
    return "; check the endpoint and remote.storage.region, which is " + address_.region;
  if (response.status == 401 || response.status == 403 || code == "ExpiredToken" ||
      code == "InvalidToken")
    return "; check the credentials from " + credentials_->name() + ", and their permissions";
  return {};
}

}  // namespace oncelog::s3
