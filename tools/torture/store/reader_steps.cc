// Reads, verifies or copies a log from a second process while the store changes it. Either whole
// steps of the store run between the reader's I/O operations, or the other way round.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/partition_copy.h"
#include "oncelog/read_only_store.h"
#include "oncelog/verify.h"

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"
#include "tools/torture/store/timeline.h"

namespace oncelog::torture::store_level {
namespace {

void recreate_log(Node& node, std::size_t log, sim::Random& random) {
  delete_logs(node, log, random);
  if (node.is_running()) create_logs(node, random);
}

void transact(Node& node, std::size_t /*log*/, sim::Random& random) {
  run_transaction(node, random);
}

/// Makes one change between two series of appends, and calls `after_step` after each of the three.
void change_log(Node& node, std::size_t log, sim::Random& random, bool may_reuse_offsets,
                const std::function<void()>& after_step) {
  const bool is_transactional = log < node.swarm.transactional_logs;
  const auto write = is_transactional && random.percent(70) ? transact : append_to;
  auto change = one_of(random, {compact_log, compact_log, compact_log, delete_records, roll_log,
                                move_log, maintain_log});
  if (may_reuse_offsets && !is_transactional && random.percent(45))
    change = random.percent(80) ? truncate_log : recreate_log;
  for (const auto step : {write, change, write}) {
    if (!node.is_running() || node.session.needs_restart || !node.session.logs[log]) return;
    if (step == write && random.percent(25)) continue;
    step(node, log, random);
    after_step();
  }
}

/// Reads a ReadOnlyLog or a PartitionInspector.
template <class View>
Result<Reading> read_whole_view(View& view, Isolation isolation) {
  Reading reading;
  ONCELOG_TRY(view.read({.isolation = isolation}, [&](const RecordView& record) {
    reading.records.push_back(observe(record));
    return true;
  }));
  reading.start = view.offsets().log_start;
  if (isolation == Isolation::kReadCommitted) reading.last_stable = view.offsets().last_stable;
  return reading;
}

/// One call of a reader. Injected faults do not reach its process.
class ReaderProcess {
 public:
  ReaderProcess(Node& node, std::size_t log, std::uint64_t seed)
      : node_(node), log_(log), random_(seed), io_(node.machine.operator_process()) {
    if (node.session.logs[log]) path_ = node.session.logs[log]->directory();
    if (log < node.swarm.transactional_logs && random_.percent(60))
      isolation_ = Isolation::kReadCommitted;
    note_state();
  }

  /// Lets the store change the log a few times during `run`.
  void interleave() {
    changes_left_ = 1 + random_.below(2);
    operations_left_ = random_.below(16U << random_.below(5));
    io_->on_operation([this](const SimOperation& operation) {
      if (operations_left_-- == 0) change();
      node_.trace("    reader " + std::string(to_string(operation.kind)) + ' ' + operation.path);
    });
  }

  void run() {
    const std::uint64_t choice = path_.empty() ? 0 : random_.below(7);
    if (choice < 2) return read_store();
    if (choice < 4) return inspect();
    return choice < 6 ? verify() : copy();
  }

 private:
  void note_state() {
    node_.allow_maintenance(log_);
    const NameModel& name = node_.known.names[log_];
    timeline_.add(name, node_.known.outcomes);
    if (name.may_be_absent ||
        path_ != name.candidates.back().directory + '/' + to_string(name_of_log(log_)))
      may_have_moved_ = true;
  }

  void change() {
    if (changes_left_ == 0) return;
    --changes_left_;
    is_changed_ = true;
    operations_left_ = random_.below(4U << random_.below(5));
    node_.trace("  concurrently:");
    change_log(node_, log_, random_, may_reuse_offsets_, [this] { note_state(); });
  }

  void fail(Invariant invariant, std::string_view call, const std::string& what) {
    if (!io_->dead()) node_.fail(invariant, log_, "concurrent " + std::string(call) + ": " + what);
  }

  /// An error is a violation unless the caller has an excuse for it. kDamaged never has one.
  bool succeeded(std::string_view call, const Status& status, bool is_excused) {
    node_.count_check(Invariant::kUnexpectedError);
    if (!status.ok() && (!is_excused || status.error().code == ErrorCode::kDamaged))
      fail(Invariant::kUnexpectedError, call, to_string(status.error()));
    return node_.attempted(call, status) && !io_->dead();
  }

  void check(std::string_view call, const Reading& reading) {
    node_.count_check(Invariant::kAcknowledgedLost);
    if (const auto found = timeline_.check(reading)) fail(found->invariant, call, found->what);
  }

  void read_store() {
    const TopicPartition name = name_of_log(log_);
    const Directories& directories = node_.known.directories;
    if (directories.retirement != Retirement::kNone) return;
    const auto store = ReadOnlyStore::open({.data_dirs = directories.paths, .io = io_});
    if (!succeeded("ReadOnlyStore::open", store.status(), !directories.joined)) return;
    const auto names = (*store)->logs();
    if (succeeded("ReadOnlyStore::logs", names.status(), !directories.joined) &&
        !timeline_.may_be_absent() && std::ranges::count(*names, name) == 0)
      return fail(Invariant::kAcknowledgedLost, "ReadOnlyStore::logs", "the log is not listed");
    const auto view = (*store)->open_log(name);
    const bool is_not_found = !view.ok() && view.error().code == ErrorCode::kNotFound;
    if (!succeeded("ReadOnlyStore::open_log", view.status(),
                   is_not_found ? timeline_.may_be_absent() : !directories.joined))
      return;
    if (random_.percent(60)) change();
    may_reuse_offsets_ = false;  // a read cannot take back the records that it has visited
    const Result<Reading> reading = read_whole_view(**view, isolation_);
    const bool is_overtaken =
        !reading.ok() && is_changed_ && reading.error().code == ErrorCode::kOffsetOutOfRange;
    if (succeeded("ReadOnlyLog::read", reading.status(),
                  is_overtaken || timeline_.may_be_absent() || !directories.joined))
      check("ReadOnlyLog::read", *reading);
  }

  /// An inspector returns the same records each time, or asks to be reopened.
  void inspect() {
    constexpr std::string_view kCall = "PartitionInspector::read";
    const auto view = PartitionInspector::open(io_->files(), path_, {.high_watermark = kUnlimited});
    if (!succeeded("PartitionInspector::open", view.status(), may_have_moved_)) return;
    const Result<Reading> first = read_whole_view(*view, isolation_);
    if (!succeeded(kCall, first.status(), is_changed_)) return;
    check(kCall, *first);
    change();
    const Result<Reading> second = read_whole_view(*view, isolation_);
    if (succeeded(kCall, second.status(), is_changed_) &&
        !std::ranges::equal(first->records, second->records, {}, &ObservedRecord::id,
                            &ObservedRecord::id))
      fail(Invariant::kValueChanged, kCall, "a second read returns other records");
  }

  void verify() {
    const Result<VerifyReport> report = verify_partition(io_->files(), path_);
    if (!succeeded("verify_partition", report.status(), may_have_moved_)) return;
    for (const VerifyFinding& finding : report->findings) {
      if (finding.severity == Severity::kError)
        fail(Invariant::kUnexpectedError, "verify_partition", to_string(finding));
    }
  }

  void copy() {
    constexpr std::string_view kCall = "copy_partition_directory";
    const auto made =
        copy_partition_directory(*io_, path_, "/copy-" + std::to_string(random_.next()));
    changes_left_ = 0;
    // The store may stand still in the middle of a compaction.
    const bool is_busy = !made.ok() && made.error().code == ErrorCode::kBusy;
    if (!succeeded(kCall, made.status(), may_have_moved_ || is_busy)) return;
    if (made->corruption)
      return fail(Invariant::kUnexpectedError, kCall, to_string(*made->corruption));
    const auto view =
        PartitionInspector::open(io_->files(), made->path, {.high_watermark = kUnlimited});
    const Result<Reading> reading = view.ok() ? read_whole_view(*view, isolation_) : view.error();
    if (succeeded("PartitionInspector::read", reading.status(), false)) check(kCall, *reading);
  }

  Node& node_;
  const std::size_t log_;
  sim::Random random_;
  const std::shared_ptr<SimIo> io_;
  std::string path_;  // empty unless the log was open
  Isolation isolation_ = Isolation::kLogEnd;
  Timeline timeline_;
  std::uint64_t changes_left_ = 0;
  std::uint64_t operations_left_ = 0;  // until the next change
  bool may_reuse_offsets_ = true;
  bool is_changed_ = false;
  bool may_have_moved_ = false;
};

}  // namespace

void read_concurrently(Node& node, sim::Random& random) {
  if (node.swarm.tiered_logs == node.swarm.logs) return;
  const std::size_t log =
      node.swarm.tiered_logs + random.below(node.swarm.logs - node.swarm.tiered_logs);
  if (node.session.logs[log] == nullptr || random.percent(70)) {
    ReaderProcess reader(node, log, random.next());
    reader.interleave();
    return reader.run();
  }
  sim::Random own(random.next());
  node.interference = [&node, log, &own](const SimOperation&) {
    if (own.percent(6)) ReaderProcess(node, log, own.next()).run();
  };
  change_log(node, log, random, true, [] {});
  node.interference = nullptr;
  if (node.is_running()) ReaderProcess(node, log, random.next()).run();
}

}  // namespace oncelog::torture::store_level
