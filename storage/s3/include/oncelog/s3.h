// A client for Amazon S3 and compatible servers. It is the separate library oncelog::s3.
//
// STABILITY  preview
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/object_store.h"
#include "oncelog/result.h"

namespace oncelog {

struct ObjectStoreSettings {
  std::string url;  ///< remote.storage.url: s3://BUCKET/PREFIX or file:///DIRECTORY
  /// remote.storage.endpoint; empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, the profile's, or
  /// Amazon's for the region
  std::string endpoint = {};
  /// remote.storage.region; empty: AWS_REGION, AWS_DEFAULT_REGION, the profile's, or us-east-1
  std::string region = {};
  /// remote.storage.credentials: "instance-role" uses only the role of the EC2 instance. Empty or
  /// "default" uses the sources below, and never contacts the instance metadata service.
  std::string credentials = {};
};

/// Returns the bucket that the settings name, without contacting it.
///
/// An s3:// URL loads libcurl and libcrypto. Requests use no proxy and follow no redirect. With an
/// endpoint, the bucket's name is sent in the path.
///
/// The profile is AWS_PROFILE, or `default`, in ~/.aws/credentials and ~/.aws/config.
/// AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE name other files. Keys are case-insensitive,
/// quotes around a value are removed, and a `#` or `;` after a space starts a comment. An
/// unreadable file counts as empty. If no endpoint is set, a config file with an invalid line is
/// refused, because that line may be meant to name one. Otherwise such a line only keeps the
/// sources 5 to 8 below from being used.
///
/// These are read once, by this call:
/// - The profile's endpoint is `endpoint_url` under `s3` in its `services` section, or else its own
///   `endpoint_url`. AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true disables both, and the variables.
/// - The trusted certificates are AWS_CA_BUNDLE, the profile's `ca_bundle`, or the system's.
///
/// The credentials come from the first of these that is configured. If it fails, no other is used.
/// 1. The instance role, if `credentials` asks for it. It uses IMDSv2, at the address that
///    AWS_EC2_METADATA_SERVICE_ENDPOINT or AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE can select.
/// 2. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, with AWS_SESSION_TOKEN.
/// 3. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN.
/// 4. `aws_access_key_id` and `aws_secret_access_key`, with `aws_session_token`, in the credentials
///    file. They override the profile's `role_arn`.
/// 5. The profile's `web_identity_token_file` and `role_arn`. A role without a token is refused.
/// 6. The profile's `credential_process`. It runs in /bin/sh for at most 60 s, and cannot prompt.
///    If it prints no `Expiration`, it runs only once.
/// 7. Keys in the config file. A profile that uses SSO is refused instead.
/// 8. AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI, with
///    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE or AWS_CONTAINER_AUTHORIZATION_TOKEN. A full URI must
///    use HTTPS, a loopback address, or the address of the ECS or EKS agent.
///
/// Changed credentials in a file take effect at the next request, and temporary ones are renewed
/// five minutes before they expire. A web identity token goes to the first of:
/// AWS_ENDPOINT_URL_STS; an `endpoint` outside Amazon; AWS_ENDPOINT_URL; the profile's endpoint for
/// `sts`; Amazon's STS for the region.
///
/// An attempt times out after 10 s without a connection, or 30 s below 1 KiB/s. A request is
/// repeated up to four times after a connection failure, throttling, or a 5xx response other than
/// 501 and 507, and once after a timeout. During an outage, requests soon fail at their first
/// attempt. An interrupted download continues only if the object is unchanged.
///
/// A repeated write keeps its condition. If it finds that false, it fails with kRemoteUnavailable,
/// because its first attempt may have succeeded. Writes fail if the server does not enforce their
/// conditions and checksums, which the first one tests.
///
/// A request's error has the server's status, code and message, and the RequestId and HostId that
/// Amazon's support asks for. Credentials that the server quotes are redacted.
///
/// Errors:
/// - kInvalidArgument: a setting, variable or file is malformed; the message begins with its name.
///   `Error::cause` identifies the settings `endpoint`, `region` and `credentials`.
/// - kUnsupported: libcurl is missing or older than 7.88, or the build lacked its headers; or
///   libcrypto.so.3 is missing.
Result<std::shared_ptr<ObjectStore>> make_object_store(const ObjectStoreSettings& settings);

/// Messages for the operator about configuration that `make_object_store` ignores, such as a
/// profile's role_arn that its keys override. Reads only the environment and the profile. The
/// broker and `oncelog remote` print them.
std::vector<std::string> object_store_warnings(const ObjectStoreSettings& settings);

}  // namespace oncelog
