// The calls that take records: appends with an expected offset, and atomic appends.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/torture/store/history.h"
#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// The records of one batch, which are in the model already.
struct SubmittedRecords {
  /// The result points into this object.
  std::vector<RecordInput> inputs() const {
    std::vector<RecordInput> all;
    all.reserve(texts.size());
    for (const auto& [key, value] : texts)
      all.push_back({.key = key, .value = value});
    return all;
  }

  std::size_t log = 0;
  std::optional<Offset> expected = {};
  std::vector<RecordId> ids = {};
  std::vector<std::pair<std::string, std::string>> texts = {};
};

/// The model truncates by record, so only a log that is never truncated gets several in a batch.
SubmittedRecords submit_for_call(Node& node, std::size_t log, TransactionId transaction,
                                 sim::Random& random) {
  SubmittedRecords batch{log};
  const bool is_bulk = node.swarm.has_bulk && random.percent(50);
  const bool has_several = log < node.swarm.transactional_logs && !is_bulk;
  for (std::uint64_t left = has_several ? 1 + random.below(3) : 1; left > 0; --left) {
    const std::size_t bytes = is_bulk ? draw_bulk_bytes(random) : 20 + random.below(50);
    const ModelRecord record = node.submit(log, random, bytes, transaction);
    batch.ids.push_back(record.id);
    batch.texts.emplace_back(key_of(record), value_of(record));
  }
  return batch;
}

/// The model then reports such a record if a log shows it.
void withdraw_records(Node& node, const SubmittedRecords& batch) {
  for (Incarnation& model : node.known.names[batch.log].candidates) {
    std::erase_if(model.records, [&batch](const ModelRecord& record) {
      return std::ranges::count(batch.ids, record.id) > 0;
    });
  }
}

void on_records_stored(Node& node, const SubmittedRecords& batch, Offset first, bool is_durable) {
  if (batch.expected) {
    ++node.report.tally.calls["AppendOptions::expected_offset"];
    node.expect(first == *batch.expected, Invariant::kValueChanged, batch.log,
                "an append that expected offset " + std::to_string(*batch.expected) + " got " +
                    std::to_string(first));
  }
  for (const RecordId id : batch.ids)
    node.incarnation(batch.log).acknowledge(id, first++, is_durable);
}

/// A conflict reports an end that differs from the expected one, and that has settled.
void check_conflict(Node& node, const SubmittedRecords& batch, const Error& conflict) {
  ++node.report.tally.calls["ErrorCode::kOffsetConflict"];
  if (node.is_disturbed()) return;
  const Offset settled_end = node.handle(batch.log).offsets().acknowledged_end;
  node.expect(batch.expected && conflict.offset != *batch.expected && conflict.offset >= 0 &&
                  conflict.offset <= settled_end,
              Invariant::kUnexpectedError, batch.log,
              "the log has settled up to " + std::to_string(settled_end) + ", but reports " +
                  to_string(conflict));
}

/// `end` is where the log ends at this append, if the step can know that.
void on_records_appended(Node& node, const SubmittedRecords& batch, std::optional<Offset> end,
                         const Result<AppendResult>& result) {
  const char* const call = batch.ids.size() == 1 ? "Log::append_record" : "Log::append_records";
  const bool is_conflict = !result.ok() && result.error().code == ErrorCode::kOffsetConflict;
  if (node.succeeded(call, result.status(), {ErrorCode::kOffsetConflict, ErrorCode::kBusy})) {
    on_records_stored(node, batch, result->first_offset, result->durable);
  } else if (is_conflict) {
    withdraw_records(node, batch);
    check_conflict(node, batch, result.error());
  } else if (node.is_disturbed() || node.may_alarm()) {
    node.session.needs_restart = true;
  } else {
    withdraw_records(node, batch);
  }
  if (!end || node.is_disturbed() || node.may_alarm()) return;
  const bool is_right = batch.expected.value_or(*end) == *end
                            ? result.ok() && result->first_offset == *end
                            : is_conflict && result.error().offset == *end;
  node.expect(
      is_right, Invariant::kUnexpectedError, batch.log,
      "in a log that ends at " + std::to_string(*end) + ", " + outcome_text(call, result.status()));
}

void start_records(Node& node, const SubmittedRecords& batch, std::optional<Offset> end,
                   bool blocks) {
  Log& handle = node.handle(batch.log);
  const std::vector<RecordInput> records = batch.inputs();
  const AppendOptions options{.expected_offset = batch.expected};
  const AppendCallback done =
      node.track<Result<AppendResult>>([&node, batch, end](const Result<AppendResult>& result) {
        on_records_appended(node, batch, end, result);
      });
  if (!blocks) {
    return records.size() == 1 ? handle.append_record(records.front(), options, done)
                               : handle.append_records(records, options, done);
  }
  done(records.size() == 1 ? handle.append_record(records.front(), options)
                           : handle.append_records(records, options));
}

/// One call of `Backend::append_atomically`.
struct AtomicAttempt {
  TransactionId transaction = kNoTransaction;
  std::vector<SubmittedRecords> batches = {};
};

void on_atomic_commit(Node& node, const AtomicAttempt& attempt,
                      const std::vector<AtomicAppendResult>& results) {
  node.known.outcomes[attempt.transaction] = Outcome::kCommitted;
  for (std::size_t i = 0; i < attempt.batches.size(); ++i) {
    const SubmittedRecords& batch = attempt.batches[i];
    const auto [first, end] = results.at(i);
    on_records_stored(node, batch, first, true);
    if (node.is_disturbed()) continue;
    const Offset visible_end = node.handle(batch.log).offsets().high_watermark;
    node.expect(
        first + std::ssize(batch.ids) < end && end <= visible_end, Invariant::kLsoWrong, batch.log,
        "an atomic append got offsets " + std::to_string(first) + ".." + std::to_string(end) +
            ", and the high watermark is " + std::to_string(visible_end));
  }
}

void on_atomic_result(Node& node, const AtomicAttempt& attempt,
                      const AtomicAppendResults& results) {
  constexpr const char* kCall = "Backend::append_atomically";
  if (results.ok()) {
    if (node.succeeded(kCall, {})) on_atomic_commit(node, attempt, *results);
    return;
  }
  const Error& error = results.error();
  if (error.code != ErrorCode::kOutcomeUnknown)
    node.known.outcomes[attempt.transaction] = Outcome::kNotCommitted;
  const auto is_conditional = [](const SubmittedRecords& one) { return one.expected.has_value(); };
  const bool has_shards = node.swarm.shards_max > 1 || node.known.directories.paths.size() > 1;
  const bool is_unmet = error.code == ErrorCode::kOffsetConflict ||
                        error.code == ErrorCode::kBusy ||
                        (error.code == ErrorCode::kInvalidArgument && has_shards);
  if (!is_unmet || std::ranges::none_of(attempt.batches, is_conditional)) {
    transactional_call(node, kCall, error);
    return;
  }
  node.attempted(kCall, error);
  if (node.is_disturbed() || node.may_alarm()) return;
  for (const SubmittedRecords& batch : attempt.batches) {
    withdraw_records(node, batch);
    if (error.code == ErrorCode::kOffsetConflict &&
        error.path == node.handle(batch.log).directory())
      check_conflict(node, batch, error);
  }
}

AtomicAttempt submit_atomic(Node& node, const std::vector<std::size_t>& logs, sim::Random& random) {
  AtomicAttempt attempt{static_cast<TransactionId>(node.known.outcomes.size())};
  node.known.outcomes.push_back(Outcome::kInDoubt);
  const bool is_conditional = random.percent(45);
  for (const std::size_t log : logs) {
    SubmittedRecords& batch =
        attempt.batches.emplace_back(submit_for_call(node, log, attempt.transaction, random));
    if (is_conditional && random.percent(75))
      batch.expected = node.handle(log).offsets().log_end + (random.percent(15) ? 1 : 0);
  }
  return attempt;
}

void start_atomic(Node& node, const AtomicAttempt& attempt, bool blocks) {
  std::vector<AtomicAppend> appends;
  appends.reserve(attempt.batches.size());
  for (const SubmittedRecords& batch : attempt.batches)
    appends.push_back({node.session.logs[batch.log], batch.inputs(), batch.expected});
  const auto done =
      node.track<AtomicAppendResults>([&node, attempt](const AtomicAppendResults& results) {
        on_atomic_result(node, attempt, results);
      });
  const Backend& backend = node.session.backend;
  blocks ? done(backend.append_atomically(appends)) : backend.append_atomically(appends, done);
}

/// Lets the plain records that the model has after those of `attempt` overtake them.
void allow_overtaking(Node& node, const AtomicAttempt& attempt) {
  for (const SubmittedRecords& batch : attempt.batches) {
    for (ModelRecord& record : node.incarnation(batch.log).records) {
      if (record.transaction == attempt.transaction) record.may_follow = node.known.last_id;
    }
  }
}

/// The model orders a record that may be overtaken only relative to others that may not.
bool can_model_overtaking(Node& node, std::size_t log) {
  const auto is_unplaced = [](const ModelRecord& record) { return record.may_follow.has_value(); };
  return !node.known.options[log].cleanup_compact &&
         std::ranges::none_of(node.incarnation(log).records, is_unplaced);
}

}  // namespace

void append_conditionally(Node& node, std::size_t log, sim::Random& random) {
  node.drain();
  if (!node.can_append(log)) return;
  const LogOffsets offsets = node.handle(log).offsets();
  // The last stable offset does not show an open transaction if all records are deleted.
  const Offset stable = History(node.incarnation(log)).last_stable(0, offsets.log_end);
  // A coordinator or a `Producer` can append to the other logs at any time.
  const bool is_sole_writer = log >= node.swarm.transactional_logs && !node.is_disturbed() &&
                              std::min(stable, offsets.last_stable) == offsets.log_end;
  Offset end = offsets.log_end;
  for (std::uint64_t left = 1 + random.below(4); left > 0 && node.can_append(log); --left) {
    const bool blocks = random.percent(20);
    if (blocks) node.drain();
    if (!node.can_append(log)) break;
    SubmittedRecords batch = submit_for_call(node, log, kNoTransaction, random);
    if (random.percent(75))
      batch.expected = one_of(random, {end, end, end, offsets.log_end, end + 1, end - 1});
    start_records(node, batch, is_sole_writer ? std::optional(end) : std::nullopt, blocks);
    if (batch.expected.value_or(end) == end) end += std::ssize(batch.ids);
  }
  node.drain();
}

void append_to_several(Node& node, sim::Random& random) {
  node.drain();
  std::vector<std::size_t> logs;
  for (std::size_t log = 0; log < node.swarm.transactional_logs; ++log) {
    if (node.can_append(log) && random.percent(90)) logs.push_back(log);
  }
  if (logs.empty() || node.session.backend.coordinator == nullptr) return;
  if (random.percent(50)) std::ranges::reverse(logs);
  const AtomicAttempt first = submit_atomic(node, logs, random);
  const bool has_rival = random.percent(50) && std::ranges::all_of(logs, [&node](std::size_t log) {
                           return can_model_overtaking(node, log);
                         });
  if (!has_rival) {
    start_atomic(node, first, random.percent(40));
  } else if (random.percent(50)) {
    const AtomicAttempt second = submit_atomic(node, logs, random);
    allow_overtaking(node, first);
    start_atomic(node, first, false);
    start_atomic(node, second, false);
  } else {
    const ModelRecord plain = node.submit(logs.back(), random, 20);
    allow_overtaking(node, first);
    start_atomic(node, first, false);
    start_append(node, logs.back(), plain, true);
  }
  node.drain();
}

}  // namespace oncelog::torture::store_level
