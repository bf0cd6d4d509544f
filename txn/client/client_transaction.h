// The state of a transaction as its producer knows it, and the calls that each state allows.
// producer_core.cc explains the states of a commit whose outcome is unknown.
#pragma once

#include <optional>
#include <string>

#include "oncelog/producer.h"

#include "txn/client/producer_session.h"

namespace oncelog {

/// The default value stands for no transaction.
struct ClientTransaction {
  bool is_open = false;
  bool may_be_decided = false;      ///< a commit without a sync was attempted
  bool is_commit_in_doubt = false;  ///< the coordinator was asked to commit, and did not refuse
  bool is_abort_in_doubt = false;
  std::optional<PreparedToken> prepared;  ///< the coordinator may have stored this token
  Status failure;                         ///< fails the transaction until `abort`

  Status check_can_begin(const ProducerSession& session) const;
  /// For records and offsets.
  Status check_can_send(const ProducerSession& session) const;
  Status check_can_open_table(const ProducerSession& session) const;
  /// Fails if the transaction has failed, or may have ended without this producer's knowledge.
  Status check_outcome_known() const;
};

Error no_transaction_error();
std::string token_text(const PreparedToken& token);

}  // namespace oncelog
