// The requests and responses of a transaction server, which may run in another process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/transaction_coordinator.h"

namespace oncelog::torture {

/// Transactions write to "t-0", "t-1", ...
inline constexpr std::size_t kTxnLogs = 4;

struct TxnCall {
  enum class Kind : std::uint8_t {
    kInit,          ///< starts a new producer for `who.transactional_id`; `timeout_ms`
    kAddPartition,  ///< `who`, `log`
    kBeginWrite,    ///< `who`, `log`, `sequence`
    kAppend,        ///< the same, `guard`, `value`
    kEnd,           ///< `who`, `how`
    kDescribe,      ///< `who.transactional_id`
    kPassTime,      ///< advances the clock by `pass_ms`, and aborts expired transactions
    kComplete,      ///< waits until every transaction that was decided has its markers
    kRead,
    kIsSettled,  ///< whether no log has an open transaction
    kClose,      ///< closes cleanly; no further call is allowed
  };
  Kind kind = Kind::kInit;
  TransactionalProducer who = {};
  std::size_t log = 0;
  Sequence sequence = 0;
  VerificationToken guard = 0;
  std::string value = {};
  EndTransaction how = {};
  std::int32_t timeout_ms = 0;
  std::int64_t pass_ms = 0;

  static auto fields(auto& self) {
    return std::tie(self.kind, self.who.transactional_id, self.who.identity,
                    self.who.transaction_version, self.log, self.sequence, self.guard, self.value,
                    self.how, self.timeout_ms, self.pass_ms);
  }
};

/// Values by log, in its order.
using TxnValues = std::vector<std::vector<std::string>>;

struct TxnResponse {
  ProducerIdentity identity;    ///< kInit: the new one; kEnd: the next one; kDescribe: the current
  VerificationToken guard = 0;  ///< kBeginWrite
  bool duplicate = false;       ///< kAppend
  bool settled = false;         ///< kIsSettled
  TxnValues values;             ///< kRead: of committed transactions, complete or not

  static auto fields(auto& self) {
    return std::tie(self.identity, self.guard, self.duplicate, self.settled, self.values);
  }
};

}  // namespace oncelog::torture
