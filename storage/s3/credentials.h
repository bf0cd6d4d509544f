// AWS credentials from the environment, a web identity or a credentials file.
#pragma once

#include <memory>
#include <stop_token>
#include <string>

#include "oncelog/result.h"

#include "storage/s3/http_client.h"
#include "storage/s3/s3_address.h"

namespace oncelog::s3 {

struct Credentials {
  std::string key_id;
  std::string secret;
  std::string session_token;  ///< can be empty
};

/// THREADS  thread-safe.
class CredentialSource {
 public:
  CredentialSource() = default;
  CredentialSource(const CredentialSource&) = delete;
  CredentialSource& operator=(const CredentialSource&) = delete;
  virtual ~CredentialSource() = default;

  /// Errors:
  /// - kRemoteUnavailable: there are no credentials now.
  virtual Result<Credentials> current(const std::stop_token& stop) = 0;
  /// Says where the credentials come from, without quoting any.
  virtual std::string name() const = 0;
};

/// Chooses the source, without using it. The result borrows `http`.
///
/// Errors:
/// - kInvalidArgument: a variable is malformed, or lacks its counterpart.
Result<std::unique_ptr<CredentialSource>> find_credentials(const Environment& environment,
                                                           const Address& address,
                                                           HttpClient& http);

}  // namespace oncelog::s3
