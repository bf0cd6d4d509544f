// The n-th I/O operation of a call fails, for n = 1, 2, 3, ... until the call does not meet it.
//
// At each n: the call fails cleanly, with an error that names the file, or it does its work all the
// same; nothing is left open and no temporary file stays; and what was acknowledged is there when
// the log is opened again, after the end of the process and after a power cut.
#include <cerrno>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/sweep/crash_check.h"
#include "tests/sweep/tested_log.h"

namespace oncelog::test {
namespace {

constexpr std::int64_t kOperationsMax = 2000;

struct Fault {
  const char* name;
  FaultPoint on;
  int sys_errno;
  std::int64_t times;
};
constexpr Fault kFaults[] = {{"an I/O error, once", FaultPoint::kAny, EIO, 1},
                             {"an I/O error, for good", FaultPoint::kAny, EIO, -1},
                             {"a full disk, once", FaultPoint::kChange, ENOSPC, 1},
                             {"a full disk, for good", FaultPoint::kChange, ENOSPC, -1}};

struct Call {
  std::function<Status(TestedLog&)> prepare;  ///< without faults
  std::function<Status(TestedLog&)> act;
};

void expect_clean_error(const Error& error) {
  EXPECT_FALSE(error.path.empty()) << to_string(error);
  EXPECT_TRUE(error.code == ErrorCode::kIo || error.code == ErrorCode::kDiskFull)
      << to_string(error);
}

std::vector<std::string> temporary_files(const SimDisk& disk) {
  std::vector<std::string> out;
  for (const std::string& path : disk.paths()) {
    const std::string name = path.substr(path.rfind('/', path.size() - 2) + 1);
    if (name.find("tmp") != std::string::npos || name.find(".cleaned") != std::string::npos ||
        name.find(".swap") != std::string::npos || name.find(".deleted") != std::string::npos)
      out.push_back(path);
  }
  return out;
}

/// Opens, compares with the history, closes; twice, the second time after a clean close.
std::vector<std::string> wrong_after_reopening(SimDisk& crashed, const History& history) {
  const std::shared_ptr<SimDisk> disk = crashed.clone();
  std::vector<std::string> out = check_recovery(disk, history);
  for (const std::string& what : check_recovery(disk, history))
    out.push_back("opened again: " + what);
  if (disk->open_files() != 0) out.emplace_back("files are open");
  for (const std::string& path : temporary_files(*disk))
    out.push_back("a temporary file: " + path);
  return out;
}

void expect_right_after_reopening(SimDisk& crashed, const std::vector<History>& histories) {
  std::vector<std::string> wrong;
  for (const History& history : histories) {
    std::vector<std::string> now = wrong_after_reopening(crashed, history);
    if (now.empty()) return;
    if (wrong.empty()) wrong = std::move(now);
  }
  for (const std::string& what : wrong)
    ADD_FAILURE() << what;
}

/// False when the call did not meet its fault.
bool run(const Call& call, const Fault& fault, std::int64_t n) {
  auto seed = static_cast<std::uint64_t>(n) * 1000;
  TestedLog log(seed);
  const Status prepared = call.prepare(log);
  if (!prepared.ok()) {
    ADD_FAILURE() << "prepare: " << to_string(prepared.error());
    return false;
  }
  FaultRule rule;
  rule.on = fault.on;
  rule.nth = n;
  rule.times = fault.times;
  rule.sys_errno = fault.sys_errno;
  const std::int64_t hits_before = log.faults().hits();
  EXPECT_TRUE(log.faults().add(rule).ok());

  const Status answer = call.act(log);

  const bool met = log.faults().hits() > hits_before;
  if (!answer.ok()) expect_clean_error(answer.error());
  EXPECT_TRUE(met || answer.ok());
  if (!log.is_open() && met && fault.times == 1) {
    Status again = log.open();
    // A sync that failed after a journal's replay is made good by another replay, in a new store.
    if (!again.ok() && again.error().message.find("open the store again") != std::string::npos) {
      log.drop();
      again = log.open();
    }
    EXPECT_TRUE(again.ok()) << "a second try in the same process: " << to_string(again.error());
  }
  if (log.is_open()) {
    // Goes on or refuses; what it acknowledges counts. When space has come back it must go on.
    Status next;
    for (int i = 0; i < 3; ++i) {
      log.wait_for_space();
      next = log.append_plain();
    }
    const bool has_space = fault.sys_errno != ENOSPC || fault.times > 0;
    const bool is_closed = !next.ok() && next.error().code == ErrorCode::kNotOpen;
    // Only a sync reports ENOSPC as kIo, and that takes the log offline.
    const bool sync_failed =
        !next.ok() && next.error().code == ErrorCode::kIo && next.error().sys_errno == ENOSPC;
    if (fault.sys_errno == ENOSPC && has_space && !is_closed && !sync_failed) {
      EXPECT_TRUE(next.ok()) << to_string(next.error());
    }
  }
  log.drop();
  EXPECT_EQ(log.disk().open_files(), 0U);
  for (const PowerCut mode :
       {PowerCut::kNoneKept, PowerCut::kSubset, PowerCut::kTorn, PowerCut::kSubset}) {
    const std::shared_ptr<SimDisk> cut = log.disk().clone();
    cut->power_cut(mode, ++seed);
    SCOPED_TRACE("after a power cut, " + std::string(to_string(mode)) + ", seed " +
                 std::to_string(seed));
    expect_right_after_reopening(*cut, log.histories());
  }
  SCOPED_TRACE("after the end of the process");
  expect_right_after_reopening(log.disk(), log.histories());
  return met;
}

void run_all(const Call& call) {
  for (const Fault& fault : kFaults) {
    std::int64_t n = 1;
    for (; n < kOperationsMax; ++n) {
      SCOPED_TRACE(std::string(fault.name) + ", operation " + std::to_string(n));
      if (!run(call, fault, n)) break;
      if (testing::Test::HasFailure()) return;
    }
    EXPECT_GT(n, 1) << "the call does no I/O";
    EXPECT_LT(n, kOperationsMax);
  }
}

Status opened_and_filled(TestedLog& log) {
  ONCELOG_TRY(log.open());
  return log.fill();
}

TEST(NthIo, OfCreatingALog) {
  run_all({[](TestedLog&) { return Status(); }, [](TestedLog& log) { return log.open(); }});
}

TEST(NthIo, OfOpeningAfterACleanClose) {
  run_all({[](TestedLog& log) -> Status {
             ONCELOG_TRY(opened_and_filled(log));
             ONCELOG_TRY(log.close());
             log.drop();
             return Status();
           },
           [](TestedLog& log) { return log.open(); }});
}

TEST(NthIo, OfRecoveringAfterAPowerCut) {
  for (const PowerCut mode : {PowerCut::kNoneKept, PowerCut::kSubset, PowerCut::kTorn}) {
    SCOPED_TRACE(to_string(mode));
    run_all({[mode](TestedLog& log) -> Status {
               ONCELOG_TRY(opened_and_filled(log));
               log.power_cut(mode);
               return Status();
             },
             [](TestedLog& log) { return log.open(); }});
  }
}

TEST(NthIo, OfAnAppend) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.append_data(202); }});
}

TEST(NthIo, OfACommit) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.append_marker(202, true); }});
}

TEST(NthIo, OfAnAbort) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.append_marker(202, false); }});
}

TEST(NthIo, OfARoll) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.roll(); }});
}

TEST(NthIo, OfATruncation) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.truncate_last(2); }});
}

TEST(NthIo, OfATruncationAcrossSegments) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.truncate_last(14); }});
}

TEST(NthIo, OfDeletingRecords) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.delete_records(5); }});
}

TEST(NthIo, OfRetention) {
  run_all({[](TestedLog& log) -> Status {
             ONCELOG_TRY(opened_and_filled(log));
             for (const ProducerId id : {200, 201, 202})
               ONCELOG_TRY(log.append_marker(id, true));
             return log.delete_records(log.log().offsets().high_watermark);
           },
           [](TestedLog& log) -> Status {
             Status done = log.log().apply_retention().status();
             log.settle();
             return done;
           }});
}

TEST(NthIo, OfACheckpoint) {
  run_all({[](TestedLog& log) -> Status {
             ONCELOG_TRY(opened_and_filled(log));
             // A checkpoint that failed is still to be written.
             FaultRule rule;
             rule.on = FaultPoint::kRename;
             rule.file = "recovery-point-offset-checkpoint";
             ONCELOG_TRY(log.faults().add(rule));
             ONCELOG_TRY(log.roll());
             log.faults().clear();
             return Status();
           },
           [](TestedLog& log) { return log.store().checkpoint(); }});
}

TEST(NthIo, OfWhatTimersDo) {
  run_all({[](TestedLog& log) -> Status {
             log.use_timers();
             ONCELOG_TRY(opened_and_filled(log));
             return log.delete_records(3);
           },
           [](TestedLog& log) {
             log.let_timers_run();
             return Status();
           }});
}

TEST(NthIo, OfACleanClose) {
  run_all({opened_and_filled, [](TestedLog& log) { return log.close(); }});
}

}  // namespace
}  // namespace oncelog::test
