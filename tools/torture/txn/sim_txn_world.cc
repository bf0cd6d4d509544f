// Processes on a simulated disk.
#include "tools/torture/txn/sim_txn_world.h"

#include "tools/torture/txn/commit_settings.h"

namespace oncelog::torture {

SimTxnWorld::SimTxnWorld(std::uint64_t seed, CommitStrategy commit)
    : random_(seed),
      commit_(commit),
      injects_faults_(random_.percent(50)),
      server_([clock = clock_](std::int64_t ms) { clock->advance_ms(ms); }) {}

Status SimTxnWorld::open() {
  if (sim_) hash_ = trace_hash() * 31;
  use_.count_failures(faults_);
  faults_ = {};
  has_failed_ = false;
  SimOptions sim;
  sim.seed = random_.next();
  sim.clock = clock_;
  sim_ = std::make_shared<SimIo>(disk_, sim);
  count_syncs(*sim_, syncs_);
  if (random_.percent(20)) crash_soon();  // while it recovers
  StoreOptions options = draw_mixed_commit_settings(commit_, random_);
  options.data_dirs = {"data"};
  options.io = faults_.wrap(sim_);
  options.driver = Driver::kCaller;
  has_journal_ = options.commit == CommitStrategy::kSharedJournal;
  return server_.open(options);
}

Result<TxnAnswer> SimTxnWorld::ask(const TxnCall& call) {
  if (has_failed_) return make_error(ErrorCode::kNotOpen, "the server stopped after an I/O error");
  const bool ends = call.kind == TxnCall::Kind::kEnd;
  if (has_journal_ && injects_faults_ && random_.percent(ends ? 10 : 1)) faults_.arm(random_);
  const bool is_counted = has_journal_ && ends && call.how.commit && call.how.until_complete;
  const std::uint64_t syncs = syncs_;
  Result<TxnAnswer> answer = server_.answer(call);
  if (!answer.ok()) {
    has_failed_ = faults_.explains(answer.error());
  } else if (is_counted) {
    use_.count_commit(syncs_ - syncs);
  }
  return answer;
}

void SimTxnWorld::bury() {
  constexpr PowerCut kCuts[] = {PowerCut::kNoneKept, PowerCut::kPrefix, PowerCut::kSubset,
                                PowerCut::kTorn};
  // A close writes whatever the logs that still work have accepted. It reports the failed ones.
  if (has_failed_ && random_.percent(50))
    static_cast<void>(server_.answer({.kind = TxnCall::Kind::kClose}));
  if (random_.percent(30)) {
    disk_->kill(random_.next());
  } else {
    disk_->power_cut(kCuts[random_.below(4)], random_.next());
  }
  server_.abandon();
}

JournalUse SimTxnWorld::journal_use() const {
  JournalUse use = use_;
  use.count_failures(faults_);
  return use;
}

}  // namespace oncelog::torture
