// Verifies transactional writes with their coordinator, which may be another broker.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/coordination/broker_channel.h"
#include "tools/broker/coordination/coordination.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/node/node.h"
#include "tools/broker/protocol/messages/transactions.h"

namespace oncelog::tools::broker {

/// One transaction of an AddPartitionsToTxn request; see BrokerChannel.
struct OutgoingVerification {
  using Response = AddPartitionsBatchResponse;
  static constexpr ApiRange kApi{24, 4, 5, 3};
  static constexpr std::string_view kRefused =
      "AddPartitionsToTxn, so transactional writes fail with INVALID_TXN_STATE";

  static AddPartitionsBatchRequest request_of(const std::vector<OutgoingVerification>& items);
  static void complete(const std::vector<OutgoingVerification>& items, const Response& response);
  static bool is_unauthorized(const Response& response) {
    return response.error == KafkaError::kClusterAuthorizationFailed;
  }
  void fail(const Error& error) const { done(error); }
  std::string key() const { return request.transactional_id; }
  static bool joins(const OutgoingVerification&) { return false; }

  AddPartitionsToTxnRequest request;
  std::function<void(const Result<AddPartitionsToTxnResponse>&)> done;
};

/// Takes a guard from each log, and only then asks the coordinator. A marker that arrives in
/// between invalidates the guard, so a late write cannot start a transaction that nobody ends.
///
/// THREADS  the loop's.
class WriteVerifier {
 public:
  WriteVerifier(Node& broker, Coordination& coordination, ChannelContext channel);

  /// See Coordination::begin_writes.
  void verify(const std::string& transactional_id, int transaction_version,
              std::vector<TransactionalWrite> writes,
              std::function<void(Coordination::Guards)> done);
  BrokerChannel<OutgoingVerification>& channel() { return channel_; }

 private:
  struct Call;
  using Indexes = std::vector<std::size_t>;

  void take_guards(const std::shared_ptr<Call>& call, const Indexes& indexes);
  void ask_for_guarded(const std::shared_ptr<Call>& call, const Indexes& indexes);
  void ask(const std::shared_ptr<Call>& call, const Indexes& indexes);
  void send(OutgoingVerification item);
  void finish_part(const std::shared_ptr<Call>& call);

  Node& broker_;
  Coordination& coordination_;
  BrokerChannel<OutgoingVerification> channel_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
