// The batches that the clients send, and the checks of their responses.
#include <algorithm>
#include <utility>

#include "tools/torture/load/workload.h"

namespace oncelog::torture {
namespace {

constexpr std::uint64_t kAppendsMax = 5;  // of one operation
constexpr std::size_t kStartsKept = 24;

/// Errors that guarantee that nothing was stored.
bool is_refusal(ErrorCode code) {
  return code != ErrorCode::kIo && code != ErrorCode::kDiskFull && code != ErrorCode::kNotOpen;
}

}  // namespace

void Workload::append(sim::Random& random) {
  const std::uint64_t count = 1 + random.below(kAppendsMax);
  const std::optional<LogNumber> first = any_log(random);
  if (!first) return;
  const bool one_log = random.percent(40);
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::optional<LogNumber> log = one_log ? first : any_log(random);
    if (!log || !usable(*log)) continue;
    if (statuses_[*log].stale) resume_clients(*log);
    send_data(*log, random);
    if (random.percent(20)) poll_some(1);
  }
  // Some stay in flight during the next operation.
  if (random.percent(70)) {
    drain();
    keep_small(*first);
  } else {
    poll_some(random.below(4));
  }
}

void Workload::send_data(LogNumber log, sim::Random& random) {
  AppendOptions options;
  if (random.percent(15)) options.durability = Durability::kDurable;
  if (clients_.producers().empty() || random.percent(swarm_.plain_percent)) {
    InFlight what;
    what.log = log;
    send(what, clients_.plain_batch(random, now_ms()), options, false);
    return;
  }
  ClientProducer& producer = clients_.any(random);
  InFlight what;
  what.log = log;
  what.stream = &producer.streams[log];
  send(what, clients_.next_batch(producer, log, random, now_ms()), options, true);
}

void Workload::markers(sim::Random& random) {
  const bool all_logs = random.percent(60);
  ClientProducer& producer = clients_.any(random);
  if (!producer.transactional) return append(random);
  const bool commit = random.percent(55);
  if (random.percent(10)) clients_.next_coordinator();
  for (std::size_t n = 0; n < logs_.size(); ++n) {
    const auto log = static_cast<LogNumber>(n);
    Stream& stream = producer.streams[log];
    if (!usable(log) || statuses_[log].stale) continue;
    // Coordinators sometimes write a marker without an open transaction, and it is stored too.
    if (!stream.open_txn && (stream.epoch == kNoProducerEpoch || !random.percent(5))) continue;
    send_marker(log, producer, {stream.epoch, commit}, Expected::kStored);
    stream.open_txn = false;
    if (!all_logs) break;
  }
  if (random.percent(70)) drain();
}

void Workload::send_marker(LogNumber log, ClientProducer& producer, const MarkerFields& fields,
                           Expected expected) {
  InFlight what;
  what.log = log;
  what.expected = expected;
  AppendOptions options;
  options.origin = AppendOrigin::kCoordinator;
  send(what, clients_.marker(producer, fields, now_ms()), options, false);
}

void Workload::retry(sim::Random& random) {
  drain();
  const std::optional<LogNumber> log = any_log(random);
  if (!log || clients_.producers().empty()) return;
  ClientProducer& producer = clients_.any(random);
  Stream& stream = producer.streams[*log];
  if (stream.recent.empty()) return;
  const std::size_t back = std::min<std::size_t>(random.below(6), stream.recent.size() - 1);
  const SentCopy copy = stream.recent[stream.recent.size() - 1 - back];
  const bool newest = back == 0;
  InFlight what;
  what.log = *log;
  what.stream = &stream;
  what.copy_of = copy.batch;
  // Its window may be reduced after a crash; the newest batch is always known.
  const bool known = newest && copy.offset != kNoOffset && copy.epoch == stream.epoch;
  what.expected = known ? Expected::kDuplicate : Expected::kAnything;
  send(what, Buffer::copy_of(copy.bytes), {}, false);
  drain();
  if (what.expected == Expected::kAnything) resume_clients(*log);
}

void Workload::fenced(sim::Random& random) {
  drain();
  const std::optional<LogNumber> log = any_log(random);
  if (!log || clients_.producers().empty()) return;
  ClientProducer& producer = clients_.any(random);
  Stream& stream = producer.streams[*log];
  if (producer.transactional && stream.epoch >= 0 && !statuses_[*log].stale && random.percent(30)) {
    // A deposed coordinator. A log that knows no newer one accepts its marker.
    send_marker(*log, producer, {stream.epoch, random.percent(50), 1}, Expected::kAnything);
    drain();
    resume_clients(*log);
    return;
  }
  if (stream.epoch < 1 || statuses_[*log].stale) return;
  const auto epoch =
      static_cast<ProducerEpoch>(random.below(static_cast<std::uint64_t>(stream.epoch)));
  if (producer.transactional && random.percent(30)) {
    send_marker(*log, producer, {epoch, random.percent(50)}, Expected::kRefused);
  } else {
    InFlight what;
    what.log = *log;
    what.expected = Expected::kRefused;
    const Sequence sequence = random.percent(50) ? 0 : stream.next;
    send(what, clients_.batch_of(producer, epoch, sequence, random, now_ms()), {}, false);
  }
  drain();
}

void Workload::out_of_order(sim::Random& random) {
  drain();
  const std::optional<LogNumber> log = any_log(random);
  if (!log || clients_.producers().empty()) return;
  ClientProducer& producer = clients_.any(random);
  const Stream& stream = producer.streams[*log];
  if (stream.epoch == kNoProducerEpoch || stream.epoch != producer.epoch || statuses_[*log].stale)
    return;
  InFlight what;
  what.log = *log;
  what.expected = Expected::kRefused;
  const Sequence sequence = stream.next / 2 + 1'000'000;
  send(what, clients_.batch_of(producer, stream.epoch, sequence, random, now_ms()), {}, false);
  drain();
}

void Workload::bump_epoch(sim::Random& random) {
  if (clients_.producers().empty()) return;
  drain();
  ClientProducer& producer = clients_.any(random);
  ++producer.epoch;
  if (!producer.transactional || random.percent(30)) return;
  // The coordinator fences by aborting with the new epoch, on the logs of the transaction.
  for (std::size_t n = 0; n < logs_.size(); ++n) {
    const auto log = static_cast<LogNumber>(n);
    Stream& stream = producer.streams[log];
    if (!usable(log) || statuses_[log].stale || stream.epoch == kNoProducerEpoch) continue;
    if (!stream.open_txn && random.percent(80)) continue;
    send_marker(log, producer, {producer.epoch, false}, Expected::kStored);
    stream.open_txn = false;
    stream.epoch = producer.epoch;
    stream.next = 0;
  }
  if (random.percent(70)) drain();
}

void Workload::send(InFlight what, Buffer bytes, AppendOptions options, bool keep) {
  Event event = submission_of(bytes.bytes());
  event.log = what.log;
  event.batch = ++last_batch_;
  what.records = event.records;
  what.operation = operations_;
  if (keep) {
    SentCopy copy;
    copy.bytes.assign(bytes.bytes().begin(), bytes.bytes().end());
    copy.batch = event.batch;
    copy.epoch = event.epoch;
    copy.base_sequence = event.base_sequence;
    if (environment_.keep_copy) environment_.keep_copy(what.log, copy);
    what.stream->remember(std::move(copy));
  }
  events_.record(event);
  in_flight_.emplace(event.batch, what);
  AppendOptions chosen = options;
  chosen.validate_in_background = event.batch % 3 == 0;
  logs_[what.log]->append(
      std::move(bytes), chosen,
      [this, responses = responses_, batch = event.batch](const Result<AppendResult>& result) {
        if (responses != nullptr) {
          responses->put({batch, result});
        } else {
          on_response(batch, result);
        }
      });
}

void Workload::on_response(BatchNumber batch, const Result<AppendResult>& result) {
  const auto found = in_flight_.find(batch);
  if (found == in_flight_.end() || ended()) return;
  const InFlight what = found->second;
  in_flight_.erase(found);
  if (result.ok()) {
    on_success(what, batch, *result);
  } else {
    on_error(what, batch, result.error());
  }
}

void Workload::on_success(const InFlight& what, BatchNumber batch, const AppendResult& result) {
  LogStatus& facts = statuses_[what.log];
  // A batch that is stored after a full disk is stored by the reloaded log.
  if (!result.duplicate) settle_refused(what.log, result.first_offset);
  Event event;
  event.kind = Event::Kind::kAcknowledged;
  event.log = what.log;
  event.batch = batch;
  event.offset = result.first_offset;
  event.duplicate = result.duplicate;
  event.durability = result.durable ? Durability::kDurable : Durability::kWritten;
  events_.record(event);
  if (result.last_offset != result.first_offset + what.records - 1) {
    report_violation(result.duplicate ? Invariant::kRetryMoved : Invariant::kHole, what.log,
                     std::to_string(what.records) + " records are acknowledged with offsets " +
                         std::to_string(result.first_offset) + " to " +
                         std::to_string(result.last_offset));
  }
  facts.acked_end = std::max(facts.acked_end, result.last_offset + 1);
  if (result.duplicate) return;
  facts.starts.push_back(result.first_offset);
  if (facts.starts.size() > kStartsKept) facts.starts.erase(facts.starts.begin());
  if (what.stream == nullptr) return;
  if (SentCopy* const copy = what.stream->find(what.copy_of == 0 ? batch : what.copy_of))
    copy->offset = result.first_offset;
}

/// A later append failed in its I/O. If it survives a crash, it has the rejected appends' offsets.
void Workload::refuse_rejected(LogNumber log) {
  LogStatus& facts = statuses_[log];
  for (const BatchNumber batch : std::exchange(facts.rejected, {})) {
    const auto is_it = [batch](const auto& entry) { return entry.first == batch; };
    if (std::erase_if(facts.full, is_it) > 0) report_response(Event::Kind::kRefused, log, batch);
  }
}

void Workload::on_error(const InFlight& what, BatchNumber batch, const Error& error) {
  LogStatus& facts = statuses_[what.log];
  const bool explained = facts.stale || facts.failed || may_fail(what.log);
  // Appends that follow a failed one in flight are rejected too, because their sequences no longer
  // fit.
  facts.stale = facts.stale || what.expected == Expected::kStored;
  if (is_temporary(error) && !facts.failed) {
    if (error.sys_errno == 0) {
      facts.rejected.push_back(batch);
    } else {
      refuse_rejected(what.log);
    }
    facts.full_until = {what.operation, polls_};
    if (facts.full.empty()) facts.full_since = facts.full_until;
    facts.full.emplace_back(batch, what.records);
    return;
  }
  const bool refused = is_refusal(error.code);
  if (!refused) refuse_rejected(what.log);
  facts.failed = facts.failed || !refused;
  report_response(refused ? Event::Kind::kRefused : Event::Kind::kFailed, what.log, batch);
  if (explained || what.expected == Expected::kAnything) return;
  if (what.expected == Expected::kRefused && refused) return;
  report_violation(
      what.expected == Expected::kDuplicate ? Invariant::kRetryMoved : Invariant::kDoesNotOpen,
      what.log, "an append failed for no reason: " + to_string(error));
}

}  // namespace oncelog::torture
