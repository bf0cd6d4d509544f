// A client for Amazon S3 and compatible servers. It is the separate library oncelog::s3.
#pragma once

#include <memory>
#include <string>

#include "oncelog/object_store.h"
#include "oncelog/result.h"

namespace oncelog {

struct ObjectStoreSettings {
  std::string url;            ///< remote.storage.url: s3://BUCKET/PREFIX or file:///DIRECTORY
  std::string endpoint = {};  ///< remote.storage.endpoint; empty: Amazon's for the region
  /// remote.storage.region; empty: AWS_REGION, AWS_DEFAULT_REGION or us-east-1
  std::string region = {};
};

/// Returns the bucket that the settings name, without contacting it.
///
/// An s3:// URL loads libcurl. The credentials come from the first of these that is set:
/// - AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, with AWS_SESSION_TOKEN.
/// - AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN. The token goes to AWS_ENDPOINT_URL_STS, or else
///   to `endpoint`, or else to Amazon. The credentials are renewed before they expire.
/// - The profile AWS_PROFILE of AWS_SHARED_CREDENTIALS_FILE or ~/.aws/credentials, which is read
///   for each request.
///
/// No other host is contacted: there are no redirects, proxies or instance roles. AWS_CA_BUNDLE
/// names a file of trusted certificates. A request fails after 30 s without progress. Writes fail
/// if the server does not enforce their conditions and checksums, which the first one tests.
///
/// Errors:
/// - kInvalidArgument: a setting or variable is malformed; the message names it.
/// - kUnsupported: libcurl is missing or older than 7.88, or the build lacked its headers.
Result<std::shared_ptr<ObjectStore>> make_object_store(const ObjectStoreSettings& settings);

}  // namespace oncelog
