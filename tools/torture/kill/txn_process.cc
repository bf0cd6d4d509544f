// Sends calls to a server process, and kills it.
#include "tools/torture/kill/txn_process.h"

#include <utility>

#include "tools/torture/harness/processes.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/local_txn_host.h"

namespace oncelog::torture {
namespace {

constexpr std::uint64_t kKilledOpeningPercent = 20;
/// The longest time to a kill is 2^24 ns; shorter ones are as likely, down to one step of a commit.
constexpr std::uint64_t kKillDelayBitsMin = 14;
constexpr std::uint64_t kKillDelayBitsMax = 24;
/// A server that takes longer than this hangs.
constexpr auto kResponseTimeout = std::chrono::seconds(30);

}  // namespace

TxnProcess::TxnProcess(std::uint64_t seed, std::string data_dir)
    : random_(seed),
      data_dir_(std::move(data_dir)),
      driver_(random_.percent(60) ? Driver::kOwnThread : Driver::kCaller),
      commit_(commit_strategy_of(seed)) {}

void TxnProcess::crash_soon() {
  const std::uint64_t bits =
      kKillDelayBitsMin + random_.below(kKillDelayBitsMax - kKillDelayBitsMin + 1);
  const auto ns = static_cast<std::int64_t>(random_.below(std::uint64_t{1} << bits));
  kill_time_ = Channel::Clock::now() + std::chrono::nanoseconds(ns);
}

Status TxnProcess::open() {
  end_process();
  if (random_.percent(kKilledOpeningPercent)) crash_soon();
  ONCELOG_TRY_ASSIGN(Child child,
                     Child::start([this](const Channel& parent) { return serve(parent); }));
  child_.emplace(std::move(child));
  return await_response().status();
}

void TxnProcess::end_process() {
  child_.reset();
  kill_time_.reset();
  killed_ = false;
}

Result<TxnResponse> TxnProcess::request(const TxnCall& call) {
  if (!child_) return make_error(ErrorCode::kNotOpen, "the process exited");
  if (kill_time_ && Channel::Clock::now() >= *kill_time_) return kill();
  if (call.kind == TxnCall::Kind::kPassTime) ahead_ms_ += call.pass_ms;
  child_->channel().send(call);  // if the process is gone, `await_response` reports why
  Result<TxnResponse> response = await_response();
  if (call.kind != TxnCall::Kind::kClose || !response.ok()) return response;
  const ExitStatus status = child_->wait();
  child_.reset();
  if (status.ok()) return response;
  return make_error(ErrorCode::kIo, "the process " + status.describe() + " after a close");
}

/// A call without a response may still have taken effect.
Error TxnProcess::kill() {
  child_.reset();
  killed_ = true;
  return make_error(ErrorCode::kNotOpen, "the process was killed");
}

Result<TxnResponse> TxnProcess::await_response() {
  Result<TxnResponse> response = TxnResponse();
  const Received received = child_->channel().receive(
      response, kill_time_.value_or(Channel::Clock::now() + kResponseTimeout));
  if (received == Received::kMessage) return response;
  if (received == Received::kTimeout && kill_time_) return kill();
  const std::string cause = received == Received::kTimeout ? "hangs" : child_->wait().describe();
  child_.reset();
  return make_error(ErrorCode::kIo, "the process " + cause);
}

int TxnProcess::serve(const Channel& parent) {
  const auto respond = [&parent](const Result<TxnResponse>& result) { return parent.send(result); };
  const auto io = make_system_io();
  if (!io.ok()) return respond(io.error()) ? 0 : 1;
  LocalTxnHost server({*io, data_dir_, driver_, ahead_ms_, commit_});
  const Status opened = open_when_free([&server] { return server.open(); });
  if (!opened.ok()) return respond(opened.error()) ? 0 : 1;
  if (!respond(TxnResponse{})) return 1;
  for (TxnCall call; parent.receive(call) == Received::kMessage;) {
    if (!respond(server.request(call))) return 1;
  }
  return 0;
}

}  // namespace oncelog::torture
