// Handles the clients' calls.
#include "tools/torture/txn/txn_server.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

namespace oncelog::torture {
namespace {

constexpr std::int64_t kRecordMs = 1'700'000'000'000;
constexpr std::int64_t kPauseNs = 1'000'000;

}  // namespace

Result<std::vector<std::string>> committed_values(const Log& log) {
  std::vector<std::string> values;
  FetchBuffer buffer;
  FetchRequest request;
  request.verdicts = true;
  while (true) {
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
    for (std::size_t i = 0; i < page.batches().size(); ++i) {
      if (page.verdicts()[i] != BatchVerdict::kCommitted) continue;
      ONCELOG_TRY_ASSIGN(const Records batch, read_records(page.batches()[i]));
      for (const RecordView& record : batch.records) {
        const OptionalBytes& value = record.value;
        if (value) values.emplace_back(reinterpret_cast<const char*>(value->data()), value->size());
      }
    }
    if (page.next_offset == request.offset) return values;
    request.offset = page.next_offset;
  }
}

Status TxnServer::open(const StoreOptions& options) {
  abandon();
  io_ = options.io;
  driver_ = options.driver;
  ONCELOG_TRY_ASSIGN(store_, Store::open(options));
  for (std::size_t log = 0; log < kTxnLogs; ++log) {
    LogOptions small;
    small.segment_bytes = 4096;
    ONCELOG_TRY_ASSIGN(std::shared_ptr<Log> opened,
                       store_->open_log({"t", static_cast<std::int32_t>(log)}, small));
    logs_.push_back(std::move(opened));
  }
  CoordinatorOptions coordinator;
  coordinator.partitions = 2;
  ONCELOG_TRY_ASSIGN(coordinator_, TransactionCoordinator::open(store_, coordinator));
  return {};
}

void TxnServer::abandon() {
  coordinator_ = nullptr;
  logs_.clear();
  store_ = nullptr;
  io_ = nullptr;
}

Status TxnServer::close() {
  ONCELOG_TRY(coordinator_->close());
  ONCELOG_TRY(store_->close());
  abandon();
  return {};
}

Result<TxnResponse> TxnServer::handle(const TxnCall& call) {
  TxnResponse response;
  switch (call.kind) {
    case TxnCall::Kind::kInit: {
      InitProducer request;
      request.transactional_id = call.who.transactional_id;
      request.timeout_ms = call.timeout_ms;
      ONCELOG_TRY_ASSIGN(response.identity, coordinator_->init_producer(request));
      break;
    }
    case TxnCall::Kind::kAddPartition:
      ONCELOG_TRY(coordinator_->add_partitions(call.who, {logs_.at(call.log)->name()}));
      break;
    case TxnCall::Kind::kBeginWrite: {
      ONCELOG_TRY_ASSIGN(response.guard, coordinator_->begin_write(
                                             call.who, logs_.at(call.log)->name(), call.sequence));
      break;
    }
    case TxnCall::Kind::kAppend:
      return append(call);
    case TxnCall::Kind::kEnd: {
      ONCELOG_TRY_ASSIGN(const TransactionEnd end, coordinator_->end(call.who, call.how));
      response.identity = end.next;
      break;
    }
    case TxnCall::Kind::kDescribe: {
      ONCELOG_TRY_ASSIGN(const TransactionInfo info,
                         coordinator_->describe(call.who.transactional_id));
      response.identity = info.identity;
      break;
    }
    case TxnCall::Kind::kPassTime:
      pass_ms_(call.pass_ms);
      ONCELOG_TRY(coordinator_->abort_timed_out());
      break;
    case TxnCall::Kind::kComplete:
      ONCELOG_TRY(complete());
      break;
    case TxnCall::Kind::kRead: {
      ONCELOG_TRY_ASSIGN(response.values, read());
      break;
    }
    case TxnCall::Kind::kIsSettled:
      response.settled = is_settled();
      break;
    case TxnCall::Kind::kClose:
      ONCELOG_TRY(close());
      break;
  }
  return response;
}

Result<TxnResponse> TxnServer::append(const TxnCall& call) {
  RecordBatchBuilder batch(
      {.producer = call.who.identity, .base_sequence = call.sequence, .transactional = true});
  batch.add({.timestamp_ms = kRecordMs, .value = call.value});
  AppendOptions options;
  options.guard = call.guard;
  ONCELOG_TRY_ASSIGN(const AppendResult result,
                     logs_.at(call.log)->append(std::move(batch).finish(), options));
  TxnResponse response;
  response.duplicate = result.duplicate;
  return response;
}

Status TxnServer::complete() {
  constexpr int kRoundsMax = 10'000;
  for (int round = 0; round < kRoundsMax; ++round) {
    ONCELOG_TRY_ASSIGN(const std::vector<TransactionInfo> all, coordinator_->list());
    const auto is_decided = [](const TransactionInfo& info) {
      return info.state == TransactionState::kPrepareCommit ||
             info.state == TransactionState::kPrepareAbort;
    };
    if (std::none_of(all.begin(), all.end(), is_decided)) return {};
    // Polling also runs background work, which a call that completes at once does not.
    if (driver_ == Driver::kCaller) {
      store_->poll(io_->has_threads() ? kPauseNs : 0);
    } else {
      std::this_thread::sleep_for(std::chrono::nanoseconds(kPauseNs));
    }
  }
  return make_error(ErrorCode::kConcurrentTransactions, "a decided transaction is never completed");
}

Result<TxnValues> TxnServer::read() const {
  TxnValues all;
  for (const std::shared_ptr<Log>& log : logs_) {
    ONCELOG_TRY_ASSIGN(std::vector<std::string> values, committed_values(*log));
    all.push_back(std::move(values));
  }
  return all;
}

bool TxnServer::is_settled() const {
  return std::all_of(logs_.begin(), logs_.end(), [](const std::shared_ptr<Log>& log) {
    return log->offsets().last_stable == log->offsets().log_end;
  });
}

}  // namespace oncelog::torture
