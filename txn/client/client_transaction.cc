// The errors of calls that a transaction's state does not allow.
#include "txn/client/client_transaction.h"

namespace oncelog {
namespace {

Error awaits_completion() {
  return make_error(ErrorCode::kInvalidTxnState, "a transaction is prepared; complete it first");
}

}  // namespace

Error no_transaction_error() {
  return make_error(ErrorCode::kInvalidTxnState, "no transaction is open");
}

std::string token_text(const PreparedToken& token) {
  if (token == PreparedToken()) return "none";
  return std::to_string(token.id) + ':' + std::to_string(token.epoch);
}

Status ClientTransaction::check_can_begin(const ProducerSession& session) const {
  if (prepared) return awaits_completion();
  if (!session.is_transactional() || is_open) {
    return make_error(ErrorCode::kInvalidTxnState, session.is_transactional()
                                                       ? "a transaction is already open"
                                                       : "the producer has no transactional id");
  }
  return {};
}

Status ClientTransaction::check_can_send(const ProducerSession& session) const {
  ONCELOG_TRY(session.check_not_reopening());
  if (prepared) return awaits_completion();
  ONCELOG_TRY(failure);
  if (is_commit_in_doubt) {
    return make_error(ErrorCode::kInvalidTxnState,
                      "the last commit may have succeeded; call commit again before sending");
  }
  if (session.is_transactional() == is_open) return {};
  return no_transaction_error();
}

Status ClientTransaction::check_can_open_table(const ProducerSession& session) const {
  ONCELOG_TRY(session.check_not_reopening());
  if (!session.is_transactional())
    return make_error(ErrorCode::kInvalidArgument, "a table's producer needs a transactional id");
  if (!is_open) return {};
  const std::string owner = '"' + session.options().transactional_id + '"';
  return make_error(ErrorCode::kInvalidTxnState,
                    prepared ? owner + " has the prepared transaction " + token_text(*prepared) +
                                   "; call complete before opening a table"
                             : owner +
                                   " has an open transaction; commit or abort it before opening a "
                                   "table, or open a new producer if it was fenced");
}

Status ClientTransaction::check_outcome_known() const {
  if (!may_be_decided && !is_commit_in_doubt && !is_abort_in_doubt) return failure;
  return make_error(ErrorCode::kInvalidTxnState,
                    "the transaction's outcome is unknown; repeat its commit or abort, or open the "
                    "producer and the table again");
}

}  // namespace oncelog
