// Shows `oncelog remote restore` and copies of this node that the bucket is in use. Its first
// renewal also reports a wrong bucket or credential, which may be long before the first upload.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "oncelog/bucket_ownership.h"
#include "oncelog/store.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's.
class BucketHeartbeat {
 public:
  /// `store` has a bucket. The heartbeat's interval is limited to between 1 and 10 seconds.
  /// Renewals begin when `is_ready` returns true.
  BucketHeartbeat(Loop& loop, std::shared_ptr<Store> store, RemoteHeartbeat heartbeat,
                  std::function<bool()> is_ready);

 private:
  void start_when(const std::function<bool()>& is_ready);
  void renew();
  void on_renewed(const Status& renewed);
  void report_ownership();

  Loop& loop_;
  const std::shared_ptr<Store> store_;
  RemoteHeartbeat heartbeat_;
  BucketOwnership ownership_ = BucketOwnership::kStarting;  // after the last renewal
  std::int64_t failures_ = 0;                               // in a row
  ScopedTimer timer_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
