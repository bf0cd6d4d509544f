// Applies events to the model.
#include "tools/torture/check/history.h"

#include <algorithm>
#include <utility>

namespace oncelog::torture {
namespace {

using Kind = Event::Kind;

template <class Values>
void forget(Values& values, std::uint64_t content) {
  values.erase(std::remove(values.begin(), values.end(), content), values.end());
}

/// Searches from the end, because responses are usually for the last batches.
std::size_t place_of(const std::vector<SentBatch>& batches, BatchNumber number) {
  std::size_t at = batches.size();
  while (at > 0 && batches[at - 1].sent.batch != number)
    --at;
  return at == 0 ? batches.size() : at - 1;
}

/// Removes the batches from index `count` on, which are known not to be stored.
void cut(History::Log& log, std::size_t count) {
  const std::vector<bool> taken = log.taken_by_compaction(log.replay);
  for (std::size_t i = 0; i < taken.size(); ++i)
    log.batches[i].superseded = taken[i];
  for (std::size_t i = count; i < log.batches.size(); ++i)
    log.gone.push_back(log.batches[i].sent.content);
  log.batches.resize(count);
  log.replay_to(log.batches.size(), log.replay);
}

/// Whether the log holds the same batch at the offset of a duplicate's response. The engine may
/// have forgotten the producer's state below the log start, or all but its last batch.
bool is_retry_of(const History::Log& log, const Event& sent, Offset original) {
  return std::any_of(log.batches.begin(), log.batches.end(), [&](const SentBatch& batch) {
    return batch.first_offset == original && batch.sent.content == sent.content &&
           batch.sent.batch != sent.batch;
  });
}

/// Offsets that readers see during a truncation need not survive. A transaction that loses its
/// marker is open again, so after a reload the LSO may be far below the truncation point.
void keep_shown_below_truncation(History::Log& log) {
  std::size_t count = log.batches.size();
  while (count > 0 && log.batches[count - 1].last_offset() >= log.truncating)
    --count;
  Replay kept;
  log.replay_to(count, kept);
  Offset high = std::max(log.truncating, log.log_start);
  if (log.restarting != kNoOffset) {
    high = std::min(log.log_start, log.restarting);
    log.shown.log_start = std::min(log.shown.log_start, log.restarting);
  }
  log.shown.high_watermark = std::min(log.shown.high_watermark, high);
  log.shown.last_stable =
      std::min({log.shown.last_stable, log.shown.high_watermark,
                kept.open().empty() ? log.shown.last_stable : kept.last_stable()});
}

/// The highest log start that retention by size may set if it keeps the last `bytes` in whole
/// batches.
Offset kept_from(const History::Log& log, std::int64_t bytes) {
  if (bytes < 0) return log.end;
  for (std::size_t i = log.batches.size(); i-- > 0;) {
    bytes -= log.batches[i].sent.bytes;
    if (bytes <= 0) return log.batches[i].first_offset;
  }
  return 0;
}

std::string number(std::int64_t value) {
  return std::to_string(value);
}

}  // namespace

History::History(std::size_t logs) {
  for (std::size_t i = 0; i < logs; ++i)
    logs_.push_back(std::make_shared<Log>());
}

History::Log& History::own(LogNumber number) {
  std::shared_ptr<Log>& log = logs_.at(number);
  if (log.use_count() > 1) log = std::make_shared<Log>(*log);
  return *log;
}

void History::add_violation(Invariant invariant, LogNumber log, std::string what) {
  violations_.push_back({invariant, log, std::move(what)});
}

void History::count_illegal(const SentBatch& batch) {
  checks_.count(batch.broken_rule == BrokenRule::kFenced ? Invariant::kFencedWrote
                                                         : Invariant::kSequenceTwice);
}

void History::record(const Event& event) {
  Log& log = own(event.log);
  switch (event.kind) {
    case Kind::kOpened:
      log.shown_unsynced = log.open && event.visibility == Visibility::kDurable &&
                           (log.visibility != Visibility::kDurable || log.shown_unsynced);
      log.open = true;
      log.failed = false;
      log.durability = event.durability;
      log.visibility = event.visibility;
      return;
    case Kind::kSubmitted:
      return submitted(log, event);
    case Kind::kAcknowledged:
      return acknowledged(log, event);
    case Kind::kRefused:
      return refused(log, event);
    case Kind::kFailed:
      return failed(log, event);
    case Kind::kTruncating:
      return truncating(log, event);
    case Kind::kTruncated:
      return truncated(log, event);
    case Kind::kDeleting:
      if (log.deleting) log.log_start_doubtful = log.log_start_requested;
      log.deleting = true;
      log.log_start_requested =
          std::max(log.log_start_requested, std::min(event.offset, kept_from(log, event.second)));
      return;
    case Kind::kDeleted:
      return deleted(log, event);
    case Kind::kFlushed:
      return all_durable(log);
    case Kind::kShown:
      return shown(log, event);
    case Kind::kClosed:
      all_durable(log);
      log.open = false;
      return;
    case Kind::kRestarting:
      return restarting(log, event);
    case Kind::kRestarted:
      return restarted(log, event);
    case Kind::kCompacting:
      log.compacted = std::max(log.compacted, event.offset);
      return;
    case Kind::kCompacted:
      return;
  }
}

void History::submitted(Log& log, const Event& event) {
  const auto original = log.replay.original_of(event);
  if (original && original->last_offset >= log.log_start_requested) {
    log.retries.push_back({event.batch, original->first_offset});
    return;
  }
  SentBatch batch;
  batch.sent = event;
  if (original) batch.original = original->first_offset;
  if (!original) batch.broken_rule = log.replay.rule_broken_by(event, log.log_start_requested);
  if (batch.broken_rule != BrokenRule::kNone) {
    log.illegal.push_back(batch);
    return;
  }
  forget(log.gone, event.content);
  forget(log.refused, event.content);
  batch.first_offset = log.end;
  log.end += event.records;
  log.replay.apply(event, batch.first_offset);
  log.batches.push_back(batch);
}

void History::acknowledged(Log& log, const Event& event) {
  if (log.failed) {
    add_violation(Invariant::kAckAfterError, event.log,
                  "batch " + std::to_string(event.batch) + " is acknowledged at offset " +
                      number(event.offset) + " after an append failed");
  }
  const auto retry = std::find_if(log.retries.begin(), log.retries.end(),
                                  [&](const Retry& r) { return r.batch == event.batch; });
  if (retry != log.retries.end()) {
    const Retry found = *retry;
    log.retries.erase(retry);
    acknowledged_retry(log, event, found);
    return;
  }
  if (const std::size_t at = place_of(log.illegal, event.batch); at < log.illegal.size()) {
    acknowledged_illegal(log, event, at);
    return;
  }
  const std::size_t at = place_of(log.batches, event.batch);
  if (at == log.batches.size()) return;  // truncated before its response
  SentBatch& batch = log.batches[at];
  checks_.count(event.duplicate ? Invariant::kRetryMoved : Invariant::kHole);
  const bool is_original = event.offset == batch.original && batch.original != kNoOffset;
  if (event.duplicate && (is_original || is_retry_of(log, batch.sent, event.offset))) {
    remove(log, at);
    return;
  }
  if (event.duplicate) {
    add_violation(Invariant::kRetryMoved, event.log,
                  "batch " + std::to_string(event.batch) +
                      " is acknowledged as a duplicate of offset " + number(event.offset) +
                      ", but the log does not hold it");
  } else if (event.offset != batch.first_offset) {
    add_violation(Invariant::kHole, event.log,
                  "batch " + std::to_string(event.batch) + " is acknowledged at offset " +
                      number(event.offset) + ", the next one was " + number(batch.first_offset));
  }
  batch.state = BatchState::kAcknowledged;
  batch.durability = event.durability;
}

void History::acknowledged_retry(Log& log, const Event& event, const Retry& retry) {
  checks_.count(Invariant::kSequenceTwice);
  checks_.count(Invariant::kRetryMoved);
  if (!event.duplicate) {
    add_violation(Invariant::kSequenceTwice, event.log,
                  "a retry of offset " + number(retry.original) + " is stored again at offset " +
                      number(event.offset));
  } else if (event.offset != retry.original) {
    add_violation(Invariant::kRetryMoved, event.log,
                  "a retry of offset " + number(retry.original) + " is acknowledged with offset " +
                      number(event.offset));
  }
  const auto original =
      std::lower_bound(log.batches.begin(), log.batches.end(), retry.original,
                       [](const SentBatch& b, Offset offset) { return b.first_offset < offset; });
  if (original == log.batches.end() || original->first_offset != retry.original) return;
  const bool known_durable =
      original->state == BatchState::kAcknowledged && original->durability == Durability::kDurable;
  original->state = BatchState::kAcknowledged;
  if (!known_durable) original->durability = event.durability;
}

void History::acknowledged_illegal(Log& log, const Event& event, std::size_t at) {
  SentBatch batch = log.illegal[at];
  count_illegal(batch);
  log.illegal.erase(log.illegal.begin() + static_cast<std::ptrdiff_t>(at));
  if (event.duplicate && is_retry_of(log, batch.sent, event.offset)) return;
  const std::string what = "producer " + number(batch.sent.producer_id) + ", epoch " +
                           number(batch.sent.epoch) + ", sequence " +
                           number(batch.sent.base_sequence);
  if (batch.broken_rule == BrokenRule::kFenced) {
    add_violation(
        Invariant::kFencedWrote, event.log,
        what + " is acknowledged at offset " + number(event.offset) + " although it is fenced");
  } else {
    add_violation(Invariant::kSequenceTwice, event.log,
                  what + " is acknowledged at offset " + number(event.offset) + " out of order");
  }
  if (event.duplicate) return;
  batch.state = BatchState::kAcknowledged;
  batch.durability = event.durability;
  batch.first_offset = log.end;
  log.end += batch.sent.records;
  log.replay.apply(batch.sent, batch.first_offset);
  log.batches.push_back(batch);
}

void History::refused(Log& log, const Event& event) {
  log.retries.erase(std::remove_if(log.retries.begin(), log.retries.end(),
                                   [&](const Retry& r) { return r.batch == event.batch; }),
                    log.retries.end());
  if (const std::size_t at = place_of(log.illegal, event.batch); at < log.illegal.size()) {
    count_illegal(log.illegal[at]);
    log.refused.push_back(log.illegal[at].sent.content);
    log.illegal.erase(log.illegal.begin() + static_cast<std::ptrdiff_t>(at));
    return;
  }
  const std::size_t at = place_of(log.batches, event.batch);
  if (at == log.batches.size()) return;
  log.refused.push_back(log.batches[at].sent.content);
  // A valid batch is refused when a shortage reloads the log. Like any load, that may forget what
  // is below the log start, which no reader can see.
  log.reloaded = true;
  remove(log, at);
}

/// A batch is not stored after all, so the later ones get lower offsets.
void History::remove(Log& log, std::size_t at) {
  const std::int32_t records = log.batches[at].sent.records;
  log.batches.erase(log.batches.begin() + static_cast<std::ptrdiff_t>(at));
  for (std::size_t i = at; i < log.batches.size(); ++i)
    log.batches[i].first_offset -= records;
  log.end -= records;
  log.replay_to(log.batches.size(), log.replay);
}

void History::failed(Log& log, const Event& event) {
  if (!log.failed) checks_.count(Invariant::kAckAfterError);
  log.failed = true;
  log.retries.erase(std::remove_if(log.retries.begin(), log.retries.end(),
                                   [&](const Retry& r) { return r.batch == event.batch; }),
                    log.retries.end());
  const std::size_t at = place_of(log.batches, event.batch);
  if (at < log.batches.size() && log.batches[at].state == BatchState::kPending) {
    log.batches[at].state = BatchState::kUnknown;
  }
}

void History::deleted(Log& log, const Event& event) {
  if (event.offset > log.log_start_requested) {
    add_violation(Invariant::kAcknowledgedLost, event.log,
                  "the log start was moved to " + number(event.offset) + ", " +
                      number(log.log_start_requested) + " at most was asked for");
  }
  log.log_start = std::max(log.log_start, event.offset);
  log.log_start_requested = std::max(log.log_start, log.log_start_doubtful);
  log.deleting = false;
}

void History::truncating(Log& log, const Event& event) {
  log.truncating = event.offset;
  log.truncated = true;
  log.reloaded = true;
  keep_shown_below_truncation(log);
}

void History::truncated(Log& log, const Event& event) {
  log.truncating = kNoOffset;
  log.truncated = true;
  if (event.offset >= log.end) return;
  std::size_t count = log.batches.size();
  while (count > 0 && log.batches[count - 1].last_offset() >= event.offset)
    --count;
  cut(log, count);
  log.raised = std::min(log.raised, event.offset);
  // A batch that spanned the truncation point is removed whole, but the next offset is the
  // requested one.
  log.end = std::max(event.offset, log.log_start);
}

/// Until the response, any prefix of the old log may remain, and the log start may be the old or
/// the new one.
void History::restarting(Log& log, const Event& event) {
  log.restarting = event.offset;
  log.truncating = 0;
  log.truncated = true;
  log.reloaded = true;
  log.log_start_requested = std::max(log.log_start_requested, event.offset);
  keep_shown_below_truncation(log);
}

void History::restarted(Log& log, const Event& event) {
  log.restarting = kNoOffset;
  log.truncating = kNoOffset;
  log.forgotten.clear();
  log.compacted = 0;
  cut(log, 0);
  log.end = event.offset;
  log.log_start = event.offset;
  log.log_start_requested = event.offset;
  log.log_start_doubtful = 0;
  log.deleting = false;
  log.shown = {event.offset, event.offset, event.offset};
  log.raised = event.offset;
}

void History::shown(Log& log, const Event& event) {
  const Shown now{event.offset, event.second, event.third};
  const auto back = [&](const char* what, Offset from, Offset to) {
    add_violation(Invariant::kWatermarkBack, event.log,
                  std::string(what) + " went back from " + number(from) + " to " + number(to) +
                      " in a running log");
  };
  checks_.count(Invariant::kWatermarkBack);
  if (now.log_start < log.shown.log_start) back("log start", log.shown.log_start, now.log_start);
  if (now.high_watermark < log.shown.high_watermark) {
    back("high watermark", log.shown.high_watermark, now.high_watermark);
  }
  if (now.last_stable < log.shown.last_stable) {
    back("last stable offset", log.shown.last_stable, now.last_stable);
  }
  // The log's offsets may or may not include batches without a response.
  const bool settled =
      log.truncating == kNoOffset && !log.failed &&
      (log.batches.empty() || log.batches.back().state == BatchState::kAcknowledged);
  const Offset floor = std::min(now.log_start, now.high_watermark);
  const Offset stable = std::max(log.replay.last_stable(now.high_watermark), floor);
  // Above the embedder's high watermark, batches are known to be replayed only if this process
  // wrote them.
  Offset stable_max = stable;
  if (log.visibility == Visibility::kEmbedder) {
    stable_max = std::max(std::min(log.replay.last_stable(), now.high_watermark), floor);
  }
  if (now.last_stable > stable_max && log.reloaded) {
    Replay rest;
    log.replay_to(log.batches.size(), {{kNoProducerId, now.log_start}}, rest);
    stable_max = std::max(stable_max, std::min(rest.last_stable(), now.high_watermark));
  }
  if (settled) checks_.count(Invariant::kLsoWrong);
  if (settled && (now.last_stable < stable || now.last_stable > stable_max)) {
    add_violation(Invariant::kLsoWrong, event.log,
                  "last stable offset is " + number(now.last_stable) + ", not " + number(stable) +
                      ", with high watermark " + number(now.high_watermark));
  }
  log.shown.log_start = std::max(log.shown.log_start, now.log_start);
  log.shown.high_watermark = std::max(log.shown.high_watermark, now.high_watermark);
  log.shown.last_stable = std::max(log.shown.last_stable, now.last_stable);
  log.raised = std::max(log.raised, now.high_watermark);
  if (log.truncating != kNoOffset) keep_shown_below_truncation(log);
}

void History::all_durable(Log& log) {
  log.shown_unsynced = false;
  for (std::size_t i = log.batches.size(); i-- > 0;) {
    SentBatch& batch = log.batches[i];
    if (batch.state != BatchState::kAcknowledged) continue;
    if (batch.durability == Durability::kDurable) return;
    batch.durability = Durability::kDurable;
  }
}

History::Guaranteed History::guaranteed(LogNumber number, Crash crash) const {
  const Log& log = *logs_[number];
  const bool power = crash == Crash::kPower;
  std::size_t count = log.batches.size();
  if (log.truncating != kNoOffset) {
    while (count > 0 && log.batches[count - 1].last_offset() >= log.truncating)
      --count;
  }
  Guaranteed guarantee;
  for (guarantee.acknowledged = count; guarantee.acknowledged > 0; --guarantee.acknowledged) {
    const SentBatch& last = log.batches[guarantee.acknowledged - 1];
    if (last.state != BatchState::kAcknowledged) continue;
    if (!power || last.durability == Durability::kDurable) break;
  }
  // Readers see only written batches, so a kill cannot take anything from them.
  if (power && !log.keeps_shown(crash)) return guarantee;
  for (guarantee.shown = count; guarantee.shown > guarantee.acknowledged; --guarantee.shown) {
    if (log.batches[guarantee.shown - 1].last_offset() < log.shown.high_watermark) break;
  }
  return guarantee;
}

void History::settle(const std::vector<RecoveredLog>& recovered, Crash crash) {
  for (std::size_t n = 0; n < logs_.size() && n < recovered.size(); ++n) {
    const RecoveredLog& now = recovered[n];
    Log& log = own(static_cast<LogNumber>(n));
    log.open = false;
    log.failed = false;
    log.shown_unsynced = false;
    if (!now.open) continue;
    for (const SentBatch& batch : log.illegal)
      log.refused.push_back(batch.sent.content);
    log.illegal.clear();
    log.retries.clear();
    if (now.batches < log.batches.size()) cut(log, now.batches);
    const bool is_known_otherwise = log.forgotten != now.forgotten;
    log.reloaded = false;
    log.forgotten = now.forgotten;
    log.forgot = log.forgot || !now.forgotten.empty() || now.index_forgot;
    if (is_known_otherwise) log.replay_to(log.batches.size(), log.replay);
    // Whatever survives a power loss is durable. After a kill it may be only in the page cache, if
    // the log may serve it from there.
    const bool durable = crash == Crash::kPower || log.visibility == Visibility::kDurable;
    for (SentBatch& batch : log.batches) {
      const bool known =
          batch.state == BatchState::kAcknowledged && batch.durability == Durability::kDurable;
      batch.state = BatchState::kAcknowledged;
      batch.durability = known || durable ? Durability::kDurable : Durability::kWritten;
    }
    log.end = now.log_end;
    log.compacted = std::min(log.compacted, now.log_end);
    log.log_start = now.log_start;
    log.log_start_requested = now.log_start;
    log.log_start_doubtful = 0;
    log.deleting = false;
    log.truncating = kNoOffset;
    log.restarting = kNoOffset;
    log.shown = {now.log_start, now.high_watermark, now.last_stable};
    log.raised = now.high_watermark;
  }
}

}  // namespace oncelog::torture
