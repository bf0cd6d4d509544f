// The place of a bucket, from the settings and the environment.
#pragma once

#include <functional>
#include <string>

#include "oncelog/result.h"
#include "oncelog/s3.h"

namespace oncelog::s3 {

/// Returns the value of an environment variable, or an empty string.
using Environment = std::function<std::string(const char* name)>;
Environment process_environment();

struct Address {
  /// s3://BUCKET/PREFIX, without a trailing slash.
  std::string location() const;

  std::string bucket;
  std::string prefix;  ///< empty, or with a trailing slash
  std::string region;
  std::string endpoint;      ///< scheme, host and port
  std::string bucket_url;    ///< without a trailing slash
  std::string sts_endpoint;  ///< exchanges a web identity token for credentials
};

/// Errors:
/// - kInvalidArgument: a setting or variable is malformed; the message names it.
Result<Address> parse_address(const ObjectStoreSettings& settings, const Environment& environment);

}  // namespace oncelog::s3
