// Signs the path and the query exactly as they are sent.
#include "storage/s3/request_signature.h"

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <string_view>
#include <utility>

#include "storage/s3/libcrypto.h"
#include "storage/s3/s3_address.h"
#include "storage/s3/s3_text.h"

namespace oncelog::s3 {
namespace {

constexpr const char* kSignatureAlgorithm = "AWS4-HMAC-SHA256";

std::string lower_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const std::size_t byte = static_cast<unsigned char>(c);
    text += {kDigits[byte / 16], kDigits[byte % 16]};
  }
  return text;
}

/// As 20130524T000000Z.
std::string signature_time(std::time_t now) {
  std::tm utc{};
  ::gmtime_r(&now, &utc);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &utc)};
}

/// Omits the default port, because a proxy that did so would invalidate the signature.
std::string host_header_value(std::string_view endpoint) {
  const std::string_view default_port = endpoint.starts_with("https:") ? ":443" : ":80";
  if (endpoint.ends_with(default_port)) endpoint.remove_suffix(default_port.size());
  return std::string(endpoint.substr(endpoint.find("//") + 2));
}

/// By lower-case name. Values are trimmed, and have no two spaces in a row.
std::map<std::string, std::string> canonical_headers(const std::vector<std::string>& headers) {
  std::map<std::string, std::string> values;
  for (const std::string_view header : headers) {
    const std::size_t colon = header.find(':');
    std::string& value = values[lower_case(header.substr(0, colon))];
    for (const char c : trimmed(header.substr(colon + 1))) {
      if (c != ' ' || !value.ends_with(' ')) value += c;
    }
  }
  return values;
}

struct CanonicalRequest {
  std::string text;
  std::string header_names;
};

CanonicalRequest canonical_request(const char* method, std::string_view target,
                                   const std::vector<std::string>& headers) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  CanonicalRequest request{.text = method, .header_names = {}};
  request.text.append("\n").append(target.substr(0, mark));
  request.text.append("\n").append(target.substr(std::min(mark + 1, target.size()))).append("\n");
  std::map<std::string, std::string> values = canonical_headers(headers);
  for (const auto& [name, value] : values) {
    request.text += name + ':' + value + '\n';
    request.header_names += (request.header_names.empty() ? "" : ";") + name;
  }
  request.text += '\n' + request.header_names + '\n' + values["x-amz-content-sha256"];
  return request;
}

}  // namespace

Result<std::vector<std::string>> sign_request(const HttpRequest& request, std::time_t now) {
  const HttpRequest::Signer& signer = request.signer;
  const std::string endpoint = endpoint_of(request.url);
  const std::string time = signature_time(now);
  std::vector<std::string> headers = request.headers;
  headers.push_back("Host: " + host_header_value(endpoint));
  headers.push_back("x-amz-date: " + time);

  const CanonicalRequest canonical = canonical_request(
      request.method, std::string_view(request.url).substr(endpoint.size()), headers);
  ONCELOG_TRY_ASSIGN(Digest digest, Digest::start(Digest::Kind::kSha256));
  digest.update(std::as_bytes(std::span(canonical.text)));
  ONCELOG_TRY_ASSIGN(const std::string hash, std::move(digest).finish());

  const std::array<std::string, 4> scope_parts{time.substr(0, time.find('T')), signer.region, "s3",
                                               "aws4_request"};
  std::string scope;
  std::string key = "AWS4" + signer.secret;
  for (const std::string& part : scope_parts) {
    scope += (scope.empty() ? "" : "/") + part;
    ONCELOG_TRY_ASSIGN(key, hmac_sha256(key, part));
  }
  const std::string algorithm = kSignatureAlgorithm;
  ONCELOG_TRY_ASSIGN(
      const std::string signature,
      hmac_sha256(key, algorithm + '\n' + time + '\n' + scope + '\n' + lower_hex(hash)));
  headers.push_back("Authorization: " + algorithm + " Credential=" + signer.key_id + '/' + scope +
                    ", SignedHeaders=" + canonical.header_names +
                    ", Signature=" + lower_hex(signature));
  return headers;
}

}  // namespace oncelog::s3
