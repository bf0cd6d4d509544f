// AWS Signature Version 4 for S3. libcurl's own is not used, because its versions 8.14 to 8.18
// sign an encoded `+` in a query as a space.
#pragma once

#include <ctime>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "storage/s3/http_client.h"

namespace oncelog::s3 {

/// Returns the request's headers, followed by Host, x-amz-date and Authorization. The signature
/// covers all of them.
///
/// REQUIRES: the URL has a path, and is in canonical form: encoded by `percent_encode`, with a
/// sorted query in which each parameter has a `=`. The headers have distinct names, and include
/// x-amz-content-sha256.
///
/// Errors:
/// - kUnsupported: libcrypto is missing, or cannot compute SHA-256.
Result<std::vector<std::string>> sign_request(const HttpRequest& request, std::time_t now);

}  // namespace oncelog::s3
