// Processes on a simulated disk.
#include "tools/torture/txn/sim_txn_host.h"

#include "tools/torture/harness/sim_crash.h"

namespace oncelog::torture {

SimTxnHost::SimTxnHost(std::uint64_t seed, CommitStrategy commit)
    : random_(seed),
      commit_(commit),
      injects_faults_(random_.percent(50)),
      server_([this](std::int64_t ms) { machine_.clock().advance_ms(ms); }) {}

Status SimTxnHost::open() {
  has_failed_ = false;
  machine_.restart(random_.next());
  if (random_.percent(20)) crash_soon();  // while it recovers
  return server_.open(machine_.draw_store_options(commit_, random_));
}

Result<TxnResponse> SimTxnHost::request(const TxnCall& call) {
  if (has_failed_) return make_error(ErrorCode::kNotOpen, "the server stopped after an I/O error");
  const bool ends = call.kind == TxnCall::Kind::kEnd;
  if (machine_.has_journal() && injects_faults_ && random_.percent(ends ? 10 : 1))
    machine_.fail_journal(random_);
  const bool is_counted =
      machine_.has_journal() && ends && call.how.commit && call.how.until_complete;
  const std::uint64_t syncs = machine_.syncs();
  Result<TxnResponse> response = server_.handle(call);
  if (!response.ok()) {
    has_failed_ = machine_.explains(response.error());
  } else if (is_counted) {
    machine_.count_commit(syncs);
  }
  return response;
}

void SimTxnHost::end_process() {
  // A close writes whatever the logs that still work have accepted. It reports the failed ones.
  if (has_failed_ && random_.percent(50))
    static_cast<void>(server_.handle({.kind = TxnCall::Kind::kClose}));
  SimCrash::draw_seed_first(random_, 30, kLossyPowerCuts).apply(machine_.disk());
  server_.abandon();
}

}  // namespace oncelog::torture
