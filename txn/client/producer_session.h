// A producer's identity and its backend, which a retry may replace.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "oncelog/producer.h"

#include "txn/client/resuming_producer.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/store/store_core.h"

namespace oncelog {

/// Converts a duration from the options, which may be negative or too long for nanoseconds.
constexpr std::int64_t saturated_ns(std::int64_t ms) {
  constexpr std::int64_t kNsPerMs = 1'000'000;
  return std::clamp<std::int64_t>(ms, 0, INT64_MAX / kNsPerMs) * kNsPerMs;
}

class ProducerSession {
 public:
  using Attempt = std::function<Status()>;

  /// `count_recoveries` returns how often the logs that the producer is using have been reloaded.
  ProducerSession(Backend backend, ProducerOptions options,
                  std::function<std::uint64_t()> count_recoveries)
      : backend_(std::move(backend)),
        options_(std::move(options)),
        count_recoveries_(std::move(count_recoveries)) {}

  const ProducerOptions& options() const { return options_; }
  bool is_transactional() const { return !options_.transactional_id.empty(); }
  AppendSync sync_mode() const {
    return is_transactional() && options_.defer_sync ? AppendSync::kDeferred : AppendSync::kNow;
  }

  const ProducerIdentity& identity() const { return identity_; }
  void set_identity(const ProducerIdentity& identity) {
    identity_ = identity;
    if (options_.reopen) resuming_.set(identity.id, store().shard().io());
  }
  TransactionalProducer producer() const { return {options_.transactional_id, identity_, 2}; }

  const Backend& backend() const { return backend_; }
  const std::shared_ptr<const IdLease>& lease() const { return lease_; }
  StoreCore& store() const { return *StoreCore::of(*backend_.store); }
  CoordinatorCore& coordinator() const { return CoordinatorCore::of(*backend_.coordinator); }
  Result<OffsetStore*> offsets() const;
  /// Starts at 1, and grows whenever `ProducerOptions::reopen` returns a backend.
  std::uint64_t generation() const { return generation_; }

  /// Asks the coordinator for a producer id and epoch, with retries. The optional `on_assigned`
  /// runs on the control shard's driver as soon as they are assigned, and can fail the attempt.
  Result<ProducerIdentity> new_identity(const std::function<Status()>& on_assigned = nullptr);
  /// Keeps the transactional id from expiring. The control shard's driver only.
  void take_lease();
  /// For the destructor, when the variables of `ProducerOptions::reopen` may be gone.
  void stop_reopening() { options_.reopen = nullptr; }
  /// Fails inside `ProducerOptions::reopen`, which runs in the middle of another call.
  Status check_not_reopening() const;
  /// Calls `attempt` until it succeeds, fails permanently, or the delivery timeout expires.
  /// It can destroy the store, so the callers must hold no reference to it or to one of its logs.
  Status with_retries(const Attempt& attempt);
  /// Whether `with_retries` repeats the current attempt after this error.
  bool may_retry(const Error& error) const;
  /// Adds the causes to the error that ends a call: the transaction's timeout, and why the call was
  /// retried. A transaction that times out on a full disk would otherwise report only an old epoch.
  Error with_causes(Error error) const;
  /// If `failed` is due to markers for logs that are not open, repeats `attempt` while they are.
  Status retry_with_closed_logs(Status failed, const Attempt& attempt) const;

 private:
  /// Whether one of the producer's logs has been reloaded during the current attempt.
  bool was_reloaded() const { return count_recoveries_() != recoveries_before_attempt_; }
  Status attempt_and_resend(const Attempt& attempt);
  Result<Backend> reopen(const Error& why);

  Backend backend_;
  ProducerOptions options_;
  const std::function<std::uint64_t()> count_recoveries_;
  ProducerIdentity identity_;
  std::shared_ptr<const IdLease> lease_;
  ResumingProducer resuming_;
  std::uint64_t generation_ = 1;
  std::uint64_t recoveries_before_attempt_ = 0;
  std::optional<Error> retry_cause_;  // the first error of the latest `with_retries`
  bool is_reopening_ = false;
};

}  // namespace oncelog
