// A store with a few logs and a coordinator, which handles TxnCalls.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

#include "tools/torture/txn/txn_call.h"

namespace oncelog::torture {

/// Includes committed values past the last stable offset.
Result<std::vector<std::string>> committed_values(const Log& log);

/// THREADS  one.
class TxnServer {
 public:
  /// `pass_ms` advances the clock.
  explicit TxnServer(std::function<void(std::int64_t)> pass_ms) : pass_ms_(std::move(pass_ms)) {}

  /// Opens everything in the data directory; small segments, two logs of the coordinator's state.
  /// REQUIRES: `options.io` is set.
  Status open(const StoreOptions& options);
  /// REQUIRES: open.
  Result<TxnResponse> handle(const TxnCall& call);
  /// Releases everything without closing it.
  void abandon();

 private:
  Result<TxnResponse> append(const TxnCall& call);
  Status complete();
  Result<TxnValues> read() const;
  bool is_settled() const;
  Status close();

  std::function<void(std::int64_t)> pass_ms_;
  Driver driver_ = Driver::kCaller;
  std::shared_ptr<Io> io_;
  std::shared_ptr<Store> store_;
  std::vector<std::shared_ptr<Log>> logs_;
  std::shared_ptr<TransactionCoordinator> coordinator_;
};

}  // namespace oncelog::torture
