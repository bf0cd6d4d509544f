// A setting takes precedence over a variable, and a variable over the profile.
#include "storage/s3/s3_address.h"

#include <charconv>
#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <utility>

#include <arpa/inet.h>

#include "storage/base/message_text.h"
#include "storage/s3/profile.h"
#include "storage/s3/s3_text.h"

namespace oncelog::s3 {
namespace {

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
  const auto has = [&](const char* part) { return segments.contains(part); };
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

Result<std::string> parse_endpoint(const Setting& setting) {
  const std::string& value = setting.value;
  std::string endpoint = value.substr(0, value.size() - (value.ends_with('/') ? 1 : 0));
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (endpoint.starts_with(scheme) && is_host_and_port(endpoint.substr(scheme.size())))
      return endpoint;
  }
  return malformed(setting.origin, value, "https://HOST[:PORT] or http://HOST[:PORT]");
}

/// REQUIRES: `endpoint` is a result of `parse_endpoint`.
std::string host_of(const std::string& endpoint) {
  const std::string rest = lower_case(endpoint.substr(endpoint.find("//") + 2));
  return rest.substr(0, rest.starts_with('[') ? rest.find(']') + 1 : rest.find(':'));
}

/// Loopback, or the agent of ECS or EKS.
bool is_container_host(const std::string& host) {
  in_addr numeric{};
  return (host.starts_with("127.") && ::inet_pton(AF_INET, host.c_str(), &numeric) == 1) ||
         host == "localhost" || host == "[::1]" || host == "169.254.170.2" ||
         host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

Setting first_set(std::initializer_list<Setting> candidates) {
  for (const Setting& candidate : candidates) {
    if (!candidate.value.empty()) return candidate;
  }
  return {};
}

/// The variables and the profile that Amazon's own clients read.
class SharedSettings {
 public:
  explicit SharedSettings(const Environment& environment)
      : environment_(environment), profile_(load_profile(locate_profile(environment))) {}

  Setting variable(const char* name) const { return {environment_(name), name}; }

  Setting find(const char* name, const char* key) const {
    return first_set({variable(name), profile_.find(key)});
  }

  Setting endpoint(const char* name, const std::string& service) const {
    if (ignores_endpoints()) return {};
    return first_set({variable(name), variable("AWS_ENDPOINT_URL"),
                      profile_.find("services." + service + ".endpoint_url"),
                      profile_.find("endpoint_url")});
  }

  /// Fails if the config file may be meant to name another server than Amazon.
  Status check_no_endpoint_is_meant() const {
    if (ignores_endpoints()) return {};
    ONCELOG_TRY(profile_.config.syntax);
    const Setting stray = profile_.find("services.endpoint_url");
    if (stray.value.empty()) return {};
    return make_error(ErrorCode::kInvalidArgument,
                      stray.origin + " must be indented under a line such as \"s3 =\"");
  }

 private:
  bool ignores_endpoints() const {
    const Setting flag =
        find("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls");
    return lower_case(flag.value) == "true";
  }

  const Environment& environment_;
  const Profile profile_;
};

Result<std::string> choose_region(const std::string& setting, const SharedSettings& shared) {
  const Setting region = first_set({{setting, "remote.storage.region"},
                                    shared.variable("AWS_REGION"),
                                    shared.find("AWS_DEFAULT_REGION", "region"),
                                    {"us-east-1"}});
  if (is_name(region.value, "_-")) return region.value;
  return malformed(region.origin, region.value, "a name such as eu-west-1")
      .with_cause(setting.empty() ? Error::Cause::kUnspecified : Error::Cause::kBucketRegion);
}

std::string amazon_domain(const std::string& region) {
  return region + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

Status choose_endpoint(const std::string& setting, const SharedSettings& shared, Address& address) {
  address.endpoint_origin = "remote.storage.endpoint";
  const Setting given =
      first_set({{setting, address.endpoint_origin}, shared.endpoint("AWS_ENDPOINT_URL_S3", "s3")});
  if (!given.value.empty()) {
    Result<std::string> endpoint = parse_endpoint(given);
    if (!endpoint.ok() && !setting.empty())
      return std::move(endpoint).error().with_cause(Error::Cause::kBucketEndpoint);
    ONCELOG_TRY_ASSIGN(address.endpoint, std::move(endpoint));
    address.endpoint_origin = given.origin;
    address.bucket_url = address.endpoint + '/' + address.bucket;
    return {};
  }
  ONCELOG_TRY(shared.check_no_endpoint_is_meant());
  // Amazon's certificate does not cover a host name made from a bucket with dots.
  const bool is_in_host = is_name(address.bucket, "-");
  address.endpoint =
      "https://" + (is_in_host ? address.bucket + '.' : "") + "s3." + amazon_domain(address.region);
  address.bucket_url = address.endpoint + (is_in_host ? "" : '/' + address.bucket);
  return {};
}

/// A server such as MinIO is its own token service. Amazon's VPC endpoints for S3 are not.
Result<std::string> choose_sts_endpoint(const std::string& setting, const SharedSettings& shared,
                                        const Address& address) {
  constexpr const char* kVariable = "AWS_ENDPOINT_URL_STS";
  const std::string host = host_of(address.endpoint);
  const bool is_amazon = host.ends_with(".amazonaws.com") || host.ends_with(".amazonaws.com.cn");
  return parse_endpoint(first_set({shared.variable(kVariable),
                                   {is_amazon ? "" : setting},
                                   shared.endpoint(kVariable, "sts"),
                                   {"https://sts." + amazon_domain(address.region)}}));
}

Result<std::string> choose_instance_endpoint(const std::string& setting,
                                             const SharedSettings& shared) {
  if (setting.empty() || setting == "default") return std::string();
  if (setting != "instance-role") {
    // The value is not quoted, because it may be a key.
    return make_error(ErrorCode::kInvalidArgument,
                      "remote.storage.credentials must be default or instance-role")
        .with_cause(Error::Cause::kBucketCredentials);
  }
  if (lower_case(shared.variable("AWS_EC2_METADATA_DISABLED").value) == "true") {
    return make_error(
               ErrorCode::kInvalidArgument,
               "remote.storage.credentials is instance-role, but AWS_EC2_METADATA_DISABLED is true")
        .with_cause(Error::Cause::kBucketCredentials);
  }
  const Setting mode =
      shared.find("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ec2_metadata_service_endpoint_mode");
  const bool is_ipv6 = lower_case(mode.value) == "ipv6";
  if (!is_ipv6 && !mode.value.empty() && lower_case(mode.value) != "ipv4")
    return malformed(mode.origin, mode.value, "IPv4 or IPv6");
  return parse_endpoint(
      first_set({shared.find("AWS_EC2_METADATA_SERVICE_ENDPOINT", "ec2_metadata_service_endpoint"),
                 {is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254"}}));
}

}  // namespace

std::string Address::location() const {
  std::string url = "s3://" + bucket + '/' + prefix;
  url.pop_back();
  return url;
}

Result<Address> parse_address(const ObjectStoreSettings& settings, const Environment& environment) {
  Address address;
  ONCELOG_TRY(parse_url(settings.url, address));
  const SharedSettings shared(environment);
  ONCELOG_TRY_ASSIGN(address.region, choose_region(settings.region, shared));
  ONCELOG_TRY(choose_endpoint(settings.endpoint, shared, address));
  ONCELOG_TRY_ASSIGN(address.sts_endpoint, choose_sts_endpoint(settings.endpoint, shared, address));
  ONCELOG_TRY_ASSIGN(address.instance_endpoint,
                     choose_instance_endpoint(settings.credentials, shared));
  address.ca_file = shared.find("AWS_CA_BUNDLE", "ca_bundle").value;
  return address;
}

Result<std::string> container_url(const Environment& environment) {
  constexpr const char* kFull = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
  const std::string path = environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (path.starts_with('/')) return "http://169.254.170.2" + path;
  if (!path.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with a slash");
  }
  std::string url = environment(kFull);
  if (url.empty()) return url;
  ONCELOG_TRY_ASSIGN(const std::string endpoint, parse_endpoint({endpoint_of(url), kFull}));
  if (endpoint.starts_with("https://") || is_container_host(host_of(endpoint))) return url;
  return malformed(kFull, endpoint, "https://, a loopback address, or the agent of ECS or EKS");
}

std::string endpoint_of(const std::string& url) {
  const std::size_t slashes = url.find("//");
  return url.substr(0, url.find_first_of("/?", slashes == std::string::npos ? 0 : slashes + 2));
}

}  // namespace oncelog::s3
