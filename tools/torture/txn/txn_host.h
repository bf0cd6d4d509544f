// Where the server of a transaction run executes. It may crash at any time.
#pragma once

#include "oncelog/result.h"

#include "tools/torture/txn/txn_call.h"

namespace oncelog::torture {

/// THREADS  one.
class TxnHost {
 public:
  TxnHost() = default;
  TxnHost(const TxnHost&) = delete;
  TxnHost& operator=(const TxnHost&) = delete;
  virtual ~TxnHost() = default;

  /// Starts a process on the files of the previous one. An error without a crash is a violation,
  /// here and in every valid request.
  virtual Status open() = 0;
  /// REQUIRES: open. Fails after a crash.
  virtual Result<TxnResponse> request(const TxnCall& call) = 0;
  /// Schedules a crash during one of the next requests.
  virtual void crash_soon() = 0;
  virtual bool has_crashed() const = 0;
  /// Discards the crashed process, so that `open` can start the next one.
  virtual void end_process() = 0;
};

}  // namespace oncelog::torture
