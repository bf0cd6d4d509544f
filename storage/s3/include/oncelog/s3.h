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
/// An s3:// URL loads libcurl and libcrypto. The credentials come from the first of these that is
/// set, and are renewed before they expire:
/// - AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, with AWS_SESSION_TOKEN.
/// - AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN.
/// - The profile AWS_PROFILE of ~/.aws/credentials and ~/.aws/config, which are read for each
///   request. Its credential_process runs as a child process.
/// - AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI.
///
/// There are no redirects or proxies. A request times out after 30 s without progress, and is
/// repeated up to four times after transient failures. If a repeated write finds its condition
/// false, it fails with kRemoteUnavailable, because its first attempt may have succeeded. Writes
/// fail if the server does not enforce their conditions and checksums, which the first one tests.
/// docs/reference/s3.md has the details.
///
/// Errors:
/// - kInvalidArgument: a setting, variable or file is malformed; the message begins with its name.
///   `Error::cause` identifies the settings `endpoint`, `region` and `credentials`.
/// - kUnsupported: libcurl is missing or older than 7.88, or the build lacked its headers; or
///   libcrypto.so.3 is missing.
Result<std::shared_ptr<ObjectStore>> make_object_store(const ObjectStoreSettings& settings);

/// Messages for the operator about configuration that `make_object_store` ignores, such as a
/// profile's role_arn that its keys override. Reads only the environment and the profile.
std::vector<std::string> object_store_warnings(const ObjectStoreSettings& settings);

}  // namespace oncelog
