// Calls and answers over a channel, and the end of the process that answers.
#include "tools/torture/kill/txn_process.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "storage/io/os_error.h"
#include "tools/torture/kill/open_when_free.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/local_txn_world.h"

namespace oncelog::torture {
namespace {

constexpr std::uint64_t kKilledOpeningPercent = 20;
/// The longest time to a kill is 2^24 ns; shorter ones are as likely, down to one step of a commit.
constexpr std::uint64_t kDoomBitsMin = 14;
constexpr std::uint64_t kDoomBitsMax = 24;
/// A server that says nothing for so long hangs.
constexpr auto kAnsweredWithin = std::chrono::seconds(30);

}  // namespace

TxnProcess::TxnProcess(std::uint64_t seed, std::string data_dir, Channel& channel)
    : random_(seed),
      data_dir_(std::move(data_dir)),
      channel_(channel),
      driver_(random_.percent(60) ? Driver::kOwnThread : Driver::kCaller),
      commit_(commit_strategy_of(seed)) {}

void TxnProcess::crash_soon() {
  const std::uint64_t bits = kDoomBitsMin + random_.below(kDoomBitsMax - kDoomBitsMin + 1);
  const auto ns = static_cast<std::int64_t>(random_.below(std::uint64_t{1} << bits));
  doom_ = Child::Clock::now() + std::chrono::nanoseconds(ns);
}

Status TxnProcess::open() {
  bury();
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return os_error(errno, "cannot create a pipe", {});
  const UniqueFd calls(ends[0]);
  calls_.reset(ends[1]);
  channel_.clear();
  if (random_.percent(kKilledOpeningPercent)) crash_soon();
  ONCELOG_TRY_ASSIGN(Child child, Child::start([&](int bell) {
                       calls_.reset();  // its own copy
                       return serve(calls.get(), bell);
                     }));
  child_.emplace(std::move(child));
  return hear().status();
}

void TxnProcess::bury() {
  child_.reset();
  calls_.reset();
  doom_.reset();
  killed_ = false;
}

Result<TxnAnswer> TxnProcess::ask(const TxnCall& call) {
  if (!child_) return make_error(ErrorCode::kNotOpen, "the process exited");
  if (doom_ && Child::Clock::now() >= *doom_) return kill();
  if (call.kind == TxnCall::Kind::kPassTime) ahead_ms_ += call.pass_ms;
  channel_.clear();
  channel_.put(FrameKind::kCall, encode(call));
  if (::write(calls_.get(), "c", 1) != 1)
    return os_error(errno, "no process is accepting requests", {});
  Result<TxnAnswer> answer = hear();
  if (call.kind != TxnCall::Kind::kClose || !answer.ok()) return answer;
  calls_.reset();
  const int status = child_->wait();
  child_.reset();
  if (status == 0) return answer;
  return make_error(ErrorCode::kIo,
                    "the process ended with status " + std::to_string(status) + " after a close");
}

/// What it has done and not yet answered is done all the same.
Error TxnProcess::kill() {
  child_.reset();
  killed_ = true;
  return make_error(ErrorCode::kNotOpen, "the process was killed");
}

Result<TxnAnswer> TxnProcess::hear() {
  char ring = 0;
  switch (child_->listen(doom_.value_or(Child::Clock::now() + kAnsweredWithin), ring)) {
    case Child::Heard::kRing:
      return decode_answer(channel_.frames().back().payload);
    case Child::Heard::kSilence:
      if (doom_) return kill();
      child_.reset();
      return make_error(ErrorCode::kIo, "the process hangs");
    case Child::Heard::kGone:
      break;
  }
  const int status = child_->wait();
  child_.reset();
  return make_error(ErrorCode::kIo,
                    WIFSIGNALED(status)
                        ? "the process was killed by signal " + std::to_string(WTERMSIG(status))
                        : "the process exited with " + std::to_string(WEXITSTATUS(status)));
}

int TxnProcess::serve(int calls, int bell) {
  const auto answer = [&](const Result<TxnAnswer>& what) {
    channel_.clear();
    channel_.put(FrameKind::kAnswer, encode(what));
    return ::write(bell, "a", 1) == 1;
  };
  const auto io = make_system_io();
  if (!io.ok()) return answer(io.error()) ? 0 : 1;
  LocalTxnWorld server({*io, data_dir_, driver_, ahead_ms_, commit_});
  const Status opened = open_when_free([&server] { return server.open(); });
  if (!opened.ok()) return answer(opened.error()) ? 0 : 1;
  if (!answer(TxnAnswer{})) return 1;
  for (char one = 0;;) {
    const ssize_t count = ::read(calls, &one, 1);
    if (count < 0 && errno == EINTR) continue;
    if (count != 1) return 0;
    const TxnCall call = decode_call(channel_.frames().back().payload);
    if (!answer(server.ask(call))) return 1;
  }
}

}  // namespace oncelog::torture
