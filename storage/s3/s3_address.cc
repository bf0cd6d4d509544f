// Checks the URL, endpoint and region of a bucket.
#include "storage/s3/s3_address.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "storage/base/message_text.h"

namespace oncelog::s3 {
namespace {

/// Whether `text` is not empty, and has only letters, digits and `punctuation`.
bool is_name(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           punctuation.find(c) != std::string_view::npos;
  });
}

Error malformed(const std::string& name, const std::string& value, const std::string& expected) {
  const bool may_have_secret = value.find_first_of("@?") != std::string::npos;
  const std::string problem =
      may_have_secret ? " has a user name or a query" : " is \"" + escape_controls(value) + '"';
  return make_error(ErrorCode::kInvalidArgument, name + problem + "; expected " + expected);
}

Status parse_url(const std::string& url, Address& address) {
  constexpr std::string_view kScheme = "s3://";
  constexpr const char* kName = "remote.storage.url";
  if (!url.starts_with(kScheme))
    return malformed(kName, url, "s3://BUCKET/PREFIX or file:///DIRECTORY");
  const std::string path = url.substr(kScheme.size()) + (url.ends_with('/') ? "" : "/");
  const std::string segments = '/' + path;
  const auto has = [&](const char* part) { return segments.find(part) != std::string::npos; };
  if (!is_name(path, "._-/") || has("//") || has("/./") || has("/../"))
    return malformed(kName, url, "s3://BUCKET/PREFIX, with names of letters, digits and ._-");
  address.bucket = path.substr(0, path.find('/'));
  address.prefix = path.substr(address.bucket.size() + 1);
  return {};
}

bool is_host_and_port(std::string_view text) {
  if (const std::size_t colon = text.rfind(':');
      colon != std::string_view::npos && !text.ends_with(']')) {
    std::uint16_t port = 0;
    const char* const end = text.data() + text.size();
    if (std::from_chars(text.data() + colon + 1, end, port).ptr != end || port == 0) return false;
    text = text.substr(0, colon);
  }
  if (text.starts_with('[') && text.ends_with(']'))
    return is_name(text.substr(1, text.size() - 2), ":.");
  return is_name(text, "._-");
}

Result<std::string> parse_endpoint(const char* name, const std::string& value) {
  std::string endpoint = value.substr(0, value.size() - (value.ends_with('/') ? 1 : 0));
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (endpoint.starts_with(scheme) && is_host_and_port(endpoint.substr(scheme.size())))
      return endpoint;
  }
  return malformed(name, value, "https://HOST[:PORT] or http://HOST[:PORT]");
}

Result<std::string> choose_region(const std::string& setting, const Environment& environment) {
  std::string name = "remote.storage.region";
  std::string region = setting;
  for (const char* const variable : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (!region.empty()) break;
    name = variable;
    region = environment(variable);
  }
  if (region.empty()) region = "us-east-1";
  if (!is_name(region, "_-")) return malformed(name, region, "a name such as eu-west-1");
  return region;
}

void use_amazon(Address& address) {
  const std::string domain =
      address.region + (address.region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
  // Amazon's certificate does not cover a host name made from a bucket with dots.
  const bool is_in_host = is_name(address.bucket, "-");
  address.endpoint = "https://" + (is_in_host ? address.bucket + '.' : "") + "s3." + domain;
  address.bucket_url = address.endpoint + (is_in_host ? "" : '/' + address.bucket);
  address.sts_endpoint = "https://sts." + domain;
}

}  // namespace

Environment process_environment() {
  return [](const char* name) -> std::string {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the library never modifies the environment.
    const char* const value = std::getenv(name);
    return value != nullptr ? value : "";
  };
}

std::string Address::location() const {
  std::string url = "s3://" + bucket + '/' + prefix;
  url.pop_back();
  return url;
}

Result<Address> parse_address(const ObjectStoreSettings& settings, const Environment& environment) {
  Address address;
  ONCELOG_TRY(parse_url(settings.url, address));
  ONCELOG_TRY_ASSIGN(address.region, choose_region(settings.region, environment));
  if (settings.endpoint.empty()) {
    use_amazon(address);
  } else {
    ONCELOG_TRY_ASSIGN(address.endpoint,
                       parse_endpoint("remote.storage.endpoint", settings.endpoint));
    address.bucket_url = address.endpoint + '/' + address.bucket;
    address.sts_endpoint = address.endpoint;
  }
  if (const std::string sts = environment("AWS_ENDPOINT_URL_STS"); !sts.empty()) {
    ONCELOG_TRY_ASSIGN(address.sts_endpoint, parse_endpoint("AWS_ENDPOINT_URL_STS", sts));
  }
  return address;
}

}  // namespace oncelog::s3
