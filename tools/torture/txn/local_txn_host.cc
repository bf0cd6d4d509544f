// The real machine, with a wall clock that can be advanced.
#include "tools/torture/txn/local_txn_host.h"

#include <atomic>
#include <utility>

#include "oncelog/forwarding_io.h"

#include "tools/torture/txn/commit_settings.h"

namespace oncelog::torture {

/// Passes everything on; only its wall clock is ahead.
class LocalTxnHost::AheadIo final : public ForwardingIo {
 public:
  AheadIo(std::shared_ptr<Io> inner, std::int64_t ahead_ms)
      : ForwardingIo(std::move(inner)), clock_(base().clock(), ahead_ms) {}
  Clock& clock() override { return clock_; }
  void pass_ms(std::int64_t ms) { clock_.ahead_ms += ms; }

 private:
  struct AheadClock final : public Clock {
    AheadClock(Clock& real, std::int64_t ahead) : inner(real), ahead_ms(ahead) {}
    std::int64_t wall_ms() override { return inner.wall_ms() + ahead_ms; }
    std::int64_t monotonic_ns() override { return inner.monotonic_ns(); }
    Clock& inner;
    std::atomic<std::int64_t> ahead_ms;
  };
  AheadClock clock_;
};

LocalTxnHost::LocalTxnHost(const LocalTxnOptions& options)
    : io_(std::make_shared<AheadIo>(options.io, options.ahead_ms)),
      data_dir_(options.data_dir),
      driver_(options.driver),
      commit_(options.commit),
      server_([io = io_](std::int64_t ms) { io->pass_ms(ms); }) {}

LocalTxnHost::~LocalTxnHost() = default;

Status LocalTxnHost::open() {
  // Real threads make the run unrepeatable anyway.
  sim::Random random(static_cast<std::uint64_t>(io_->clock().wall_ms()));
  StoreOptions options = draw_commit_settings(commit_, random);
  options.data_dirs = {data_dir_};
  options.io = io_;
  options.driver = driver_;
  return server_.open(options);
}

}  // namespace oncelog::torture
