// Checks a listener's key store and trust store for changes.
#pragma once

#include <cstdint>
#include <memory>

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/tls/tls_context.h"

namespace oncelog::tools::broker {

/// Calls `TlsContext::reload` periodically, off the loop, and logs the outcome.
///
/// THREADS  the loop's.
class TlsReloader {
 public:
  static constexpr std::int64_t kIntervalMs = 2'000;

  TlsReloader(Loop& loop, std::shared_ptr<TlsContext> context);
  TlsReloader(const TlsReloader&) = delete;
  TlsReloader& operator=(const TlsReloader&) = delete;
  ~TlsReloader() = default;

 private:
  void schedule();
  void reload();

  Loop& loop_;
  const std::shared_ptr<TlsContext> context_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
