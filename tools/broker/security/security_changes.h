// Changes a single node's ACLs and SCRAM credentials, one request at a time.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/security/security_state.h"
#include "tools/common/metadata/security_storage.h"

namespace oncelog::tools::broker {

struct BrokerOptions;

/// THREADS  the loop's, but for `load`, which blocks. LIFETIME  owned by a shared_ptr.
class SecurityChanges : public std::enable_shared_from_this<SecurityChanges> {
 public:
  /// Returns nothing if no part of the request is valid.
  using Plan = std::function<std::optional<SecurityChange>()>;
  using Done = std::function<void(const Status&)>;

  SecurityChanges(Loop& loop, SecurityState& state, std::shared_ptr<Io> io,
                  std::shared_ptr<Store> store);

  /// Fills the state, and logs warnings. `check_kafka` can refuse Kafka's metadata log, if there is
  /// one. Errors:
  /// - those of `SecurityStorage::load` and `read_cluster_metadata`.
  /// - kPolicyViolation: there are ACLs, and an authorizer is neither enabled nor declined.
  Status load(const BrokerOptions& options,
              const std::function<Status(const ClusterMetadata&)>& check_kafka);
  /// Calls `plan` after all earlier changes, stores its result, applies it to the state and calls
  /// `done`. Errors: those of `SecurityStorage::commit`.
  void submit(Plan plan, Done done);

 private:
  /// Shared with the worker, which may outlive the broker.
  struct Disk {
    std::shared_ptr<Io> io;
    std::shared_ptr<Store> store;
    SecurityStorage storage;
  };
  struct Pending {
    Plan plan;
    Done done;
  };

  void start_next();
  void finish(const SecurityChange& change, const Status& outcome);

  Loop& loop_;
  SecurityState& state_;
  const std::shared_ptr<Disk> disk_;
  std::deque<Pending> pending_;
  bool must_warn_of_kafka_ = false;  // at the first change
  bool is_busy_ = false;             // with the first of `pending_`
};

}  // namespace oncelog::tools::broker
