// Reads a whole log through `Consumer` and `ReadOnlyLog`, and compares it with the model.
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
