// Requests credentials and checks the responses. No error quotes a token or a key.
#include "storage/s3/credential_providers.h"

#include <chrono>
#include <optional>
#include <span>
#include <string_view>

#include "storage/internal/date_time.h"
#include "storage/s3/flat_json.h"
#include "storage/s3/s3_address.h"
#include "storage/s3/s3_text.h"
#include "storage/s3/shell_command.h"

namespace oncelog::s3 {
namespace {

constexpr std::chrono::seconds kProcessTimeout{60};

Error provider_error(const std::string& reason) {
  return make_error(ErrorCode::kRemoteUnavailable, reason);
}

/// Credentials without an `expiration` never expire.
Result<Credentials> checked_credentials(Credentials credentials, const std::string& expiration) {
  if (!credentials.is_well_formed())
    return provider_error("the response lacks a valid AccessKeyId, SecretAccessKey or token");
  if (expiration.empty()) return credentials;
  const std::optional<TimestampMs> expiry = parse_date_time(expiration);
  if (!expiry) return provider_error("the Expiration is not a time such as 2030-01-31T12:00:00Z");
  credentials.expiry = *expiry / 1000;
  return credentials;
}

/// Returns the body of a successful response.
Result<std::string> fetch_body(HttpClient& http, const HttpRequest& request,
                               const std::string& peer, const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const HttpResponse response, http.send(request, peer, stop));
  if (!response.ok()) return provider_error(peer + " returned " + response.refusal);
  return response.body;
}

/// The document of a container's or an instance's endpoint.
Result<Credentials> parse_role_document(std::string_view json) {
  ONCELOG_TRY_ASSIGN(JsonMembers members, parse_flat_json(json));
  if (const std::string code = identifier_or_empty(members["Code"]);
      !code.empty() && code != "Success")
    return provider_error("the response has the code " + code);
  return checked_credentials({members["AccessKeyId"], members["SecretAccessKey"], members["Token"]},
                             members["Expiration"]);
}

Status add_token(HttpRequest& request, const std::string& header, std::string_view text) {
  const std::string token(trimmed(text));
  if (token.empty() || !fits_in_header(token))
    return provider_error("the token for the " + header + " header is not one line of text");
  request.headers.push_back(header + ": " + token);
  request.secrets.push_back(token);
  return {};
}

}  // namespace

CredentialProvider web_identity_provider(const WebIdentity& identity,
                                         const std::string& sts_endpoint, HttpClient& http) {
  return [identity, sts_endpoint, &http](const std::stop_token& stop) -> Result<Credentials> {
    ONCELOG_TRY_ASSIGN(const std::string text, read_small_file(identity.token_file));
    const std::string token(trimmed(text));
    const std::string session = identity.session_name.empty() ? "oncelog" : identity.session_name;
    const std::string form = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" +
                             percent_encode(identity.role) +
                             "&RoleSessionName=" + percent_encode(session) +
                             "&WebIdentityToken=" + percent_encode(token);
    const ObjectSource body = ObjectSource::of(std::as_bytes(std::span(form)));
    const HttpRequest request{.method = "POST",
                              .url = sts_endpoint + '/',
                              .headers = {"Content-Type: application/x-www-form-urlencoded"},
                              .body = &body,
                              .secrets = {token}};
    const std::string peer = sts_endpoint + " (AWS_ENDPOINT_URL_STS)";
    ONCELOG_TRY_ASSIGN(const HttpResponse response, http.send(request, peer, stop));
    if (!response.ok()) {
      return provider_error(peer + " returned none for the token in " + identity.token_file + ": " +
                            response.refusal);
    }
    const auto field = [&](const char* name) { return xml_text(response.body, name); };
    if (field("Expiration").empty()) return provider_error(peer + " returned no Expiration");
    return checked_credentials(
        {field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")},
        field("Expiration"));
  };
}

CredentialProvider process_provider(const std::string& command) {
  return [command](const std::stop_token& stop) -> Result<Credentials> {
    ONCELOG_TRY_ASSIGN(const std::string json, run_shell_command(command, kProcessTimeout, stop));
    ONCELOG_TRY_ASSIGN(JsonMembers members, parse_flat_json(json));
    if (members["Version"] != "1") return provider_error("the response lacks \"Version\": 1");
    return checked_credentials(
        {members["AccessKeyId"], members["SecretAccessKey"], members["SessionToken"]},
        members["Expiration"]);
  };
}

CredentialProvider container_provider(const Environment& environment, HttpClient& http) {
  // A malformed URL matters only if no source takes precedence.
  const Result<std::string> url = container_url(environment);
  if (url.ok() && url->empty()) return nullptr;
  const std::string token = environment("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  const std::string token_file = environment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  return [url, token, token_file, &http](const std::stop_token& stop) -> Result<Credentials> {
    if (!url.ok()) return url.error();
    HttpRequest request{.url = *url};
    if (!token_file.empty()) {
      ONCELOG_TRY_ASSIGN(const std::string text, read_small_file(token_file));
      ONCELOG_TRY(add_token(request, "Authorization", text));
    } else if (!token.empty()) {
      ONCELOG_TRY(add_token(request, "Authorization", token));
    }
    // On ECS, the path is the task's secret.
    ONCELOG_TRY_ASSIGN(const std::string json, fetch_body(http, request, endpoint_of(*url), stop));
    return parse_role_document(json);
  };
}

CredentialProvider instance_role_provider(const std::string& endpoint, HttpClient& http) {
  return [endpoint, &http](const std::stop_token& stop) -> Result<Credentials> {
    const HttpRequest login{
        .method = "PUT",
        .url = endpoint + "/latest/api/token",
        .headers = {"X-aws-ec2-metadata-token-ttl-seconds: 300", "Content-Length: 0"}};
    ONCELOG_TRY_ASSIGN(const std::string token, fetch_body(http, login, endpoint, stop));
    HttpRequest request{.url = endpoint + "/latest/meta-data/iam/security-credentials/"};
    ONCELOG_TRY(add_token(request, "X-aws-ec2-metadata-token", token));
    ONCELOG_TRY_ASSIGN(const HttpResponse roles, http.send(request, endpoint, stop));
    if (!roles.ok() && roles.status != 404)
      return provider_error(endpoint + " returned " + roles.refusal);
    if (!roles.ok() || !is_name(trimmed(roles.body), "+=,.@_-"))
      return provider_error("the instance has no IAM role");
    request.url += trimmed(roles.body);
    ONCELOG_TRY_ASSIGN(const std::string json, fetch_body(http, request, endpoint, stop));
    return parse_role_document(json);
  };
}

}  // namespace oncelog::s3
