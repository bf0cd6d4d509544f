// Folding events into what the logs owe.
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

/// From the end: answers concern the last batches.
std::size_t place_of(const std::vector<SentBatch>& batches, BatchNumber number) {
  std::size_t at = batches.size();
  while (at > 0 && batches[at - 1].sent.batch != number)
    --at;
  return at == 0 ? batches.size() : at - 1;
}

/// Removes the batches from `count` on as they are known not to be there.
void cut(History::Log& log, std::size_t count) {
  const std::vector<bool> taken = log.taken_by_compaction(log.replay);
  for (std::size_t i = 0; i < taken.size(); ++i)
    log.batches[i].superseded = taken[i];
  for (std::size_t i = count; i < log.batches.size(); ++i)
    log.gone.push_back(log.batches[i].sent.content);
  log.batches.resize(count);
  log.replay_to(log.batches.size(), log.replay);
}

/// Whether a duplicate's answer is right although the producer's part below the log start, or all
/// but its last batch, need not be known: the log holds the same batch there.
bool is_retry_of(const History::Log& log, const Event& sent, Offset original) {
  return std::any_of(log.batches.begin(), log.batches.end(), [&](const SentBatch& batch) {
    return batch.first_offset == original && batch.sent.content == sent.content &&
           batch.sent.batch != sent.batch;
  });
}

/// What readers are shown while a truncation is unanswered need not stay: a transaction whose
/// marker goes is open again, so the LSO may fall far below the cut once the log is loaded anew.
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

/// Where the last `bytes` of batches begin, as a log that deletes whole ones may leave them: the
/// highest start that retention by size may give it.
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

void History::broke(Invariant invariant, LogNumber log, std::string what) {
  broken_.push_back({invariant, log, std::move(what)});
}

void History::count_illegal(const SentBatch& batch) {
  checks_.count(batch.breach == Breach::kFenced ? Invariant::kFencedWrote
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
      if (log.deleting) log.log_start_doubtful = log.log_start_asked;
      log.deleting = true;
      log.log_start_asked =
          std::max(log.log_start_asked, std::min(event.offset, kept_from(log, event.second)));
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
  if (original && original->last_offset >= log.log_start_asked) {
    log.retries.push_back({event.batch, original->first_offset});
    return;
  }
  SentBatch batch;
  batch.sent = event;
  if (original) batch.original = original->first_offset;
  if (!original) batch.breach = log.replay.judge(event, log.log_start_asked);
  if (batch.breach != Breach::kNone) {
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
    broke(Invariant::kAckAfterError, event.log,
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
  if (at == log.batches.size()) return;  // truncated before its answer came
  SentBatch& batch = log.batches[at];
  checks_.count(event.duplicate ? Invariant::kRetryMoved : Invariant::kHole);
  const bool is_original = event.offset == batch.original && batch.original != kNoOffset;
  if (event.duplicate && (is_original || is_retry_of(log, batch.sent, event.offset))) {
    remove(log, at);
    return;
  }
  if (event.duplicate) {
    broke(Invariant::kRetryMoved, event.log,
          "batch " + std::to_string(event.batch) + " is answered as a duplicate of offset " +
              number(event.offset) + ", but the log does not hold it");
  } else if (event.offset != batch.first_offset) {
    broke(Invariant::kHole, event.log,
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
    broke(Invariant::kSequenceTwice, event.log,
          "a retry of offset " + number(retry.original) + " is stored again at offset " +
              number(event.offset));
  } else if (event.offset != retry.original) {
    broke(Invariant::kRetryMoved, event.log,
          "a retry of offset " + number(retry.original) + " is answered with offset " +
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
  if (batch.breach == Breach::kFenced) {
    broke(Invariant::kFencedWrote, event.log,
          what + " is acknowledged at offset " + number(event.offset) + " although it is fenced");
  } else {
    broke(Invariant::kSequenceTwice, event.log,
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

/// A batch is not stored after all: those behind it come earlier.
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
  if (event.offset > log.log_start_asked) {
    broke(Invariant::kAcknowledgedLost, event.log,
          "the log start was moved to " + number(event.offset) + ", " +
              number(log.log_start_asked) + " at most was asked for");
  }
  log.log_start = std::max(log.log_start, event.offset);
  log.log_start_asked = std::max(log.log_start, log.log_start_doubtful);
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
  // A batch that reached over the cut went whole: the next offset is the one asked for.
  log.end = std::max(event.offset, log.log_start);
}

/// Until it is answered, any part of the old log may be there from its front on, or nothing; and
/// the log start is the old one or the new one.
void History::restarting(Log& log, const Event& event) {
  log.restarting = event.offset;
  log.truncating = 0;
  log.truncated = true;
  log.reloaded = true;
  log.log_start_asked = std::max(log.log_start_asked, event.offset);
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
  log.log_start_asked = event.offset;
  log.log_start_doubtful = 0;
  log.deleting = false;
  log.shown = {event.offset, event.offset, event.offset};
  log.raised = event.offset;
}

void History::shown(Log& log, const Event& event) {
  const Shown now{event.offset, event.second, event.third};
  const auto back = [&](const char* what, Offset from, Offset to) {
    broke(Invariant::kWatermarkBack, event.log,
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
  // Batches that were submitted and not answered count in the log's own view, or not yet.
  const bool settled =
      log.truncating == kNoOffset && !log.failed &&
      (log.batches.empty() || log.batches.back().state == BatchState::kAcknowledged);
  const Offset floor = std::min(now.log_start, now.high_watermark);
  const Offset stable = std::max(log.replay.last_stable(now.high_watermark), floor);
  // What an embedder has not let through is known to be replayed only as far as the log was
  // written in this life.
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
    broke(Invariant::kLsoWrong, event.log,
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

History::Promise History::promised(LogNumber number, Crash crash) const {
  const Log& log = *logs_[number];
  const bool power = crash == Crash::kPower;
  std::size_t count = log.batches.size();
  if (log.truncating != kNoOffset) {
    while (count > 0 && log.batches[count - 1].last_offset() >= log.truncating)
      --count;
  }
  Promise promise;
  for (promise.acknowledged = count; promise.acknowledged > 0; --promise.acknowledged) {
    const SentBatch& last = log.batches[promise.acknowledged - 1];
    if (last.state != BatchState::kAcknowledged) continue;
    if (!power || last.durability == Durability::kDurable) break;
  }
  // Nothing is shown before it is written, so the end of a process takes nothing from readers.
  if (power && !log.keeps_shown(crash)) return promise;
  for (promise.shown = count; promise.shown > promise.acknowledged; --promise.shown) {
    if (log.batches[promise.shown - 1].last_offset() < log.shown.high_watermark) break;
  }
  return promise;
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
    // What power left is on the disk. What a dead process left may be in the page cache only, if
    // the log is one that may serve it from there.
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
    log.log_start_asked = now.log_start;
    log.log_start_doubtful = 0;
    log.deleting = false;
    log.truncating = kNoOffset;
    log.restarting = kNoOffset;
    log.shown = {now.log_start, now.high_watermark, now.last_stable};
    log.raised = now.high_watermark;
  }
}

}  // namespace oncelog::torture
