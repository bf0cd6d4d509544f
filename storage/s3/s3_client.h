// Signed requests to one bucket, and the errors that describe their responses.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <utility>

#include "oncelog/object_store.h"
#include "oncelog/result.h"

#include "storage/s3/credentials.h"
#include "storage/s3/http_client.h"
#include "storage/s3/s3_address.h"

namespace oncelog::s3 {

enum class Checksum : std::uint8_t { kCrc32c, kMd5 };

/// The header that makes a server check an upload. MD5 reads the whole source.
Result<std::string> checksum_header(Checksum kind, const ObjectSource& source,
                                    const std::stop_token& stop);

bool is_missing_key(const HttpResponse& response);
/// Amazon returns 409 to the loser of concurrent writes, and 404 if the expected object is gone.
bool is_failed_condition(const HttpResponse& response);

/// Keys are relative to the prefix.
///
/// THREADS  thread-safe.
class S3Client {
 public:
  /// `credentials` may borrow `http`.
  S3Client(Address address, std::unique_ptr<HttpClient> http,
           std::unique_ptr<CredentialSource> credentials)
      : address_(std::move(address)),
        http_(std::move(http)),
        credentials_(std::move(credentials)) {}

  const Address& address() const { return address_; }
  std::string url_of(const std::string& key) const;

  /// Returns the response whatever its status.
  Result<HttpResponse> send(HttpRequest request, const std::stop_token& stop);
  /// `checksum` is a result of `checksum_header`. `precondition` runs before each attempt.
  Result<HttpResponse> put(const std::string& key, const ObjectSource& source,
                           const std::string& checksum, const PutCondition& condition,
                           const std::stop_token& stop,
                           std::function<Status()> precondition = nullptr);
  Status remove(const std::string& key, const std::stop_token& stop);
  /// Sends DeleteObjects. Returns false if that request is unavailable, or has kept an object.
  Result<bool> remove_together(std::span<const std::string> keys, const std::stop_token& stop);

  /// An error at the object's s3:// URL.
  Error error(ErrorCode code, std::string message, const std::string& key) const;
  /// kRemoteUnavailable, which names the setting or the credentials that may be wrong.
  Error refusal(const char* method, const std::string& key, const HttpResponse& response) const;
  /// The endpoint, for messages.
  std::string peer() const { return address_.endpoint + " (" + address_.endpoint_origin + ')'; }

 private:
  std::string advice(const HttpResponse& response) const;

  const Address address_;
  const std::unique_ptr<HttpClient> http_;
  const std::unique_ptr<CredentialSource> credentials_;
};

}  // namespace oncelog::s3
