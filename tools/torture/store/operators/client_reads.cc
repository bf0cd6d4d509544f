// Reads a log through `Consumer`, `Log::read` and `ReadOnlyLog`, and compares it with the model.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/consumer.h"
#include "oncelog/read_only_store.h"

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

void check_reading(Node& node, std::size_t log, const std::string& reader,
                   const ObservedLog& reading) {
  node.allow_maintenance(log);
  node.count_check(Invariant::kAbortedVisible);
  std::optional<Violation> found = check_shown(node.incarnation(log), reading, node.known.outcomes);
  if (!found) found = check_complete(node.incarnation(log), reading, node.known.outcomes);
  if (found) node.fail(found->invariant, log, reader + ": " + found->what);
}

/// Compares a read with the records that its options select from `all`.
void check_selection(Node& node, std::size_t log, const RecordReadOptions& options,
                     const ObservedLog& all) {
  const Offset from = options.from.value_or(0);
  const Offset end = std::min(options.end.value_or(all.end), all.end);
  std::vector<Offset> wanted;
  for (const ObservedRecord& record : all.records) {
    if (record.offset >= from && record.offset < end) wanted.push_back(record.offset);
  }
  const std::int64_t last = std::min(options.last.value_or(kUnlimited), std::ssize(wanted));
  wanted.erase(wanted.begin(), wanted.end() - last);
  wanted.resize(static_cast<std::size_t>(std::min(options.count.value_or(kUnlimited), last)));
  std::vector<Offset> visited;
  const Result<Offset> next = node.handle(log).read(options, [&visited](const RecordView& record) {
    visited.push_back(record.offset);
    return true;
  });
  if (!node.succeeded("Log::read", next.status())) return;
  ++node.report.tally.calls["RecordReadOptions"];
  const auto text = [](std::optional<std::int64_t> value) {
    return value ? std::to_string(*value) : std::string("unset");
  };
  node.expect(visited == wanted && (visited.empty() || *next > visited.back()),
              Invariant::kValueChanged, log,
              "a read with from " + text(options.from) + ", end " + text(options.end) + ", count " +
                  text(options.count) + " and last " + text(options.last) + " visits " +
                  std::to_string(visited.size()) + " records that differ from the expected " +
                  std::to_string(wanted.size()) + ", or returns an offset among them");
}

}  // namespace

void consume_log(Node& node, std::size_t log, sim::Random& random) {
  node.drain();
  if (node.is_disturbed()) return;
  ObservedLog reading{.end = node.handle(log).offsets().last_stable};
  const auto consumer =
      Consumer::open(node.session.backend, {name_of_log(log)},
                     {.bytes_max = one_of<std::int64_t>(random, {1, 700, 1 << 20}),
                      .records_max = one_of<std::int64_t>(random, {3, kUnlimited})});
  if (!node.succeeded("Consumer::open", consumer.status())) return;
  // A poll can pass markers and aborted records without returning any.
  for (Offset polls = 0;
       polls <= reading.end && (*consumer)->positions().front().offset < reading.end; ++polls) {
    const auto records = (*consumer)->poll(-1);
    if (!node.succeeded("Consumer::poll", records.status())) return;
    for (const ConsumedRecord& one : *records)
      reading.records.push_back(observe(one.record));
  }
  check_reading(node, log, "a new Consumer", reading);
}

void read_selections(Node& node, std::size_t log, sim::Random& random) {
  node.drain();
  if (node.is_disturbed()) return;
  const LogOffsets offsets = node.handle(log).offsets();
  ObservedLog all{.end = offsets.last_stable};
  const Result<Offset> end = node.handle(log).read({}, [&all](const RecordView& record) {
    all.records.push_back(observe(record));
    return true;
  });
  if (!node.succeeded("Log::read", end.status())) return;
  check_reading(node, log, "Log::read", all);
  if (node.swarm.is_tiered(log)) return;  // a download lets the store run, and change the log
  const auto maybe = [&random](Offset first, Offset last) {
    return random.percent(50) ? std::optional(draw_offset(first, last, random)) : std::nullopt;
  };
  for (int i = 0; i < 4 && node.is_running(); ++i) {
    check_selection(node, log,
                    {.from = maybe(offsets.log_start, offsets.last_stable),
                     .end = maybe(offsets.log_start, offsets.log_end + 2),
                     .count = maybe(0, 6),
                     .last = maybe(0, 12)},
                    all);
  }
}

void read_without_store(Node& node, std::size_t log, sim::Random& /*random*/) {
  node.drain();
  if (node.is_disturbed() || !node.known.directories.joined) return;
  const auto store = ReadOnlyStore::open(
      {.data_dirs = node.known.directories.paths, .io = node.machine.operator_process()});
  if (!node.succeeded("ReadOnlyStore::open", store.status())) return;
  const auto view = (*store)->open_log(name_of_log(log));
  if (!node.succeeded("ReadOnlyStore::open_log", view.status())) return;
  ObservedLog reading{.end = (*view)->offsets().last_stable};
  const auto visit = [&reading](const RecordView& record) {
    reading.records.push_back(observe(record));
    return true;
  };
  Result<Offset> end = (*view)->read({.isolation = Isolation::kReadCommitted}, visit);
  // It cannot read the bucket, so it must say where the local records start.
  if (!end.ok() && end.error().code == ErrorCode::kRemoteUnavailable &&
      end.error().offset <= node.handle(log).offsets().remote_end) {
    reading.read_from = end.error().offset;
    end = (*view)->read({reading.read_from, Isolation::kReadCommitted}, visit);
  }
  if (node.succeeded("ReadOnlyLog::read", end.status()))
    check_reading(node, log, "ReadOnlyLog", reading);
}

}  // namespace oncelog::torture::store_level
