// Journal faults, and the errors that they can cause.
#include "tools/torture/txn/txn_machine.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <vector>

#include "tools/torture/txn/commit_settings.h"

namespace oncelog::torture {
namespace {

constexpr std::size_t kJournalRule = 0;
constexpr std::size_t kSegmentRule = 1;

FaultRule draw_failure(const char* file, std::uint64_t nth_max, sim::Random& random) {
  FaultRule rule;
  rule.on = random.percent(60) ? FaultPoint::kFsync : FaultPoint::kWrite;
  rule.file = file;
  rule.nth = static_cast<std::int64_t>(1 + random.below(nth_max));
  return rule;
}

}  // namespace

void TxnMachine::restart(std::uint64_t seed) {
  use_ = journal_use();
  clear_faults();
  start_process_now(seed);
}

StoreOptions TxnMachine::draw_store_options(CommitStrategy usual, sim::Random& random) {
  const CommitStrategy other =
      usual == CommitStrategy::kPerLog ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  StoreOptions options = draw_commit_settings(random.percent(8) ? other : usual, random);
  options.data_dirs = {"data"};
  options.io = io();
  options.driver = Driver::kCaller;
  has_journal_ = options.commit == CommitStrategy::kSharedJournal;
  return options;
}

void TxnMachine::fail_journal(sim::Random& random) {
  if (!faults().hits_by_rule().empty()) return;
  inject(draw_failure("oncelog.journal*", 2, random), FaultKind::kWriteError);
  if (random.percent(50)) return;
  FaultRule rule = draw_failure("*.log", 5, random);
  rule.sys_errno = random.percent(60) ? EIO : ENOSPC;
  rule.times = random.percent(70) ? 1 : 20;
  inject(rule, FaultKind::kWriteError);
}

void TxnMachine::fail_journal_and_next_write() {
  if (!faults().hits_by_rule().empty()) return;
  inject({.file = "oncelog.journal*"}, FaultKind::kWriteError);
  inject({.file = "*/t-*/*.log", .sys_errno = ENOSPC}, FaultKind::kWriteError);
}

bool TxnMachine::explains(const Error& error) const {
  constexpr std::array kOfFailedLog{ErrorCode::kIo,
                                    ErrorCode::kDiskFull,
                                    ErrorCode::kBusy,  // a retry whose original may be discarded
                                    ErrorCode::kNotCoordinator,
                                    ErrorCode::kCoordinatorLoading,
                                    ErrorCode::kCoordinatorNotAvailable,
                                    ErrorCode::kConcurrentTransactions};
  return has_hit(kSegmentRule) && std::ranges::find(kOfFailedLog, error.code) != kOfFailedLog.end();
}

void TxnMachine::count_commit(std::uint64_t syncs_before) {
  const std::uint64_t taken = syncs() - syncs_before;
  if (taken == 1) ++use_.commits_in_one_sync;
  if (taken > 1) ++use_.commits_in_several_syncs;
}

JournalUse TxnMachine::journal_use() const {
  JournalUse use = use_;
  if (!has_hit(kJournalRule)) return use;
  ++use.journal_failures;
  if (has_hit(kSegmentRule)) ++use.segment_failures;
  return use;
}

bool TxnMachine::has_hit(std::size_t rule) const {
  const std::vector<std::int64_t> hits = faults().hits_by_rule();
  return rule < hits.size() && hits[rule] > 0;
}

}  // namespace oncelog::torture
