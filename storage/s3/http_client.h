// Blocking HTTP requests over reused connections.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "oncelog/object_store.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "storage/s3/retries.h"

namespace oncelog::s3 {

struct HttpResponse {
  bool ok() const { return status / 100 == 2; }

  long status = 0;
  std::string etag;
  std::string content_range;
  std::string bucket_region;
  std::string body;  ///< unless it went to the request's sink
  /// Unless `ok`: the status with the server's error code, message and request id, for errors.
  std::string refusal;
  bool is_repeated = false;  ///< an earlier attempt may have taken effect
};

struct HttpRequest {
  /// For AWS Signature Version 4.
  struct Signer {
    std::string region = {};  ///< empty: the request is not signed
    std::string key_id = {};
    std::string secret = {};
  };

  const char* method = "GET";
  std::string url = {};  ///< encoded; if it is signed, as `sign_request` requires
  std::vector<std::string> headers = {};
  const ObjectSource* body = nullptr;
  /// Receives the body of a successful response, each byte once even if the request is repeated.
  std::function<Status(const HttpResponse&, std::span<const std::byte>)> sink = nullptr;
  Signer signer = {};
  std::vector<std::string> secrets = {};  ///< which no error may quote
  /// Runs before each attempt. An error ends the request.
  std::function<Status()> precondition = nullptr;
};

struct HttpOptions {
  std::string ca_file = {};  ///< empty: the system's certificates
  long connect_timeout_s = 10;
  long stall_timeout_s = 30;  ///< how long a transfer may stay below 1 KiB/s
  RetryOptions retries = {};
};

/// Contacts only the host of each URL: it follows no redirect and uses no proxy.
///
/// THREADS  thread-safe.
class HttpClient {
 public:
  /// REQUIRES: `load_libcurl` succeeded.
  explicit HttpClient(HttpOptions options);
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;
  ~HttpClient();

  /// Repeats the request after a transient failure, and returns the last outcome. `peer` names the
  /// server in errors.
  ///
  /// Errors:
  /// - kRemoteUnavailable: there was no complete response, or `stop` was requested.
  /// - Those of `sign_request`, and of the request's body, sink and precondition.
  Result<HttpResponse> send(const HttpRequest& request, const std::string& peer,
                            const std::stop_token& stop);

 private:
  class Connection;

  std::unique_ptr<Connection> take_connection();

  const HttpOptions options_;
  Retries retries_;
  Mutex mutex_;
  /// At most one for each thread that has sent requests concurrently.
  std::vector<std::unique_ptr<Connection>> idle_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog::s3
