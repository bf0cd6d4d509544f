// The certificates and TLS settings of one listener, for accepted and for outgoing connections.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/options/security_options.h"

namespace oncelog::tools::broker {

class PrincipalMapper;
class Stream;

/// Sessions are never resumed, so every connection is verified against the current trust store.
///
/// THREADS  any.
class TlsContext {
 public:
  struct Notice {
    Level level = Level::kInfo;
    const char* event = "";
    std::string message;
  };

  /// Reads the stores, which blocks. The key store is optional for outgoing connections.
  /// - kIo, kNotFound: a file cannot be read.
  /// - kInvalidArgument: a setting, a password or a store is wrong, or the certificate is expired.
  static Result<std::shared_ptr<TlsContext>> load(TlsOptions options, std::string listener);
  TlsContext(TlsOptions options, std::string listener,
             std::shared_ptr<const PrincipalMapper> principals);

  const std::string& listener() const { return listener_; }
  const PrincipalMapper& principals() const { return *principals_; }
  /// Whether there is a key store, which accepting connections requires.
  bool has_certificate() const { return expiry_s().has_value(); }
  /// When the first of this broker's certificates expires, in seconds since the Unix epoch.
  std::optional<std::int64_t> expiry_s() const;
  /// Warns if a certificate does not cover `advertised_host`, or if every user can read the key.
  /// `reload` repeats these checks for a new key store. Blocks.
  std::vector<Notice> check_key_store(std::string advertised_host);

  /// The handshake begins with `Stream::establish`.
  std::unique_ptr<Stream> accept(Descriptor socket) const;
  /// `host` is the name or the address that the peer's certificate must have.
  std::unique_ptr<Stream> connect(Descriptor socket, const std::string& host) const;

  /// Reads the files again, which blocks, and uses changed ones for new connections. A store that
  /// cannot be used keeps its previous contents. Returns each change and each problem once.
  /// `Server` and `TlsNetwork` call this periodically.
  std::vector<Notice> reload();

 private:
  struct Loaded;

  std::shared_ptr<const Loaded> current() const;
  Status install(Loaded loaded);
  void warn_of_key_store(std::vector<Notice>& notices) const;

  const TlsOptions options_;
  const std::string listener_;
  const std::shared_ptr<const PrincipalMapper> principals_;
  mutable std::mutex mutex_;
  std::shared_ptr<const Loaded> loaded_;  // guarded by mutex_
  std::mutex reload_mutex_;
  std::vector<std::string> problems_;  // of the last reload; guarded by reload_mutex_
  std::string advertised_host_;        // empty: no checks; guarded by reload_mutex_
};

}  // namespace oncelog::tools::broker
