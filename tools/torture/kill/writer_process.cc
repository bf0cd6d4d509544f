// The writer process of `torture kill`.
#include "tools/torture/kill/writer_process.h"

#include <unistd.h>

#include <chrono>
#include <iterator>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"

#include "storage/segment/derived_file.h"
#include "tools/torture/check/broker_check.h"
#include "tools/torture/check/check.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/kafka/journal_guard.h"
#include "tools/torture/kill/descriptors.h"

namespace oncelog::torture {
namespace {

constexpr int kTempLooks = 20;
constexpr auto kTempPause = std::chrono::milliseconds(20);

/// The process must not continue with a request that its parent cannot know.
void send(const Channel& parent, const WriterMessage& message) {
  if (!parent.send(message)) ::_exit(1);
}

class FilteredSink : public EventSink {
 public:
  FilteredSink(const EventFilter& filter, const Channel& parent)
      : filter_(filter), direct_(parent) {}
  void record(const Event& event) override {
    if (filter_) return filter_(event, direct_);
    direct_.record(event);
  }

 private:
  struct ChannelSink : EventSink {
    explicit ChannelSink(const Channel& channel) : parent(channel) {}
    void record(const Event& event) override { send(parent, event); }
    const Channel& parent;
  };

  const EventFilter& filter_;
  ChannelSink direct_;
};

class WriterProcess {
 public:
  WriterProcess(const Swarm& swarm, const History& history, const ClientState& clients,
                const WriterPlan& plan, const Channel& parent)
      : swarm_(swarm),
        history_(history),
        plan_(plan),
        parent_(parent),
        random_(plan.seed),
        events_(plan.filter, parent),
        workload_(swarm, events_, environment()) {
    workload_.restore(clients);
  }

  int run();

 private:
  Environment environment() {
    Environment out;
    out.keep_copy = [this](LogNumber log, const SentCopy& copy) {
      send(parent_, ClientState::Copy{log, copy});
    };
    return out;
  }
  bool report(const std::vector<Violation>& violations);
  bool open();
  bool recover();
  Status replay_journals();
  std::vector<Violation> check_for_kafka();
  std::set<std::string> temp_files(FileSystem& files) const;
  void check_temp_files(FileSystem& files, std::vector<Violation>& out) const;
  bool serve();
  bool close();

  const Swarm& swarm_;
  const History& history_;
  const WriterPlan& plan_;
  const Channel& parent_;
  sim::Random random_;
  FilteredSink events_;
  Workload workload_;
  std::shared_ptr<Io> io_;
};

bool WriterProcess::report(const std::vector<Violation>& violations) {
  for (const Violation& violation : violations)
    send(parent_, violation);
  return violations.empty();
}

int WriterProcess::run() {
  const std::size_t descriptors = open_descriptors();
  if (!open() || !recover() || !serve() || !close()) return 1;
  io_ = nullptr;
  const std::size_t left = open_descriptors();
  CheckCounts checks;
  checks.count(Invariant::kLeak);
  send(parent_, checks);
  if (left == descriptors) return 0;
  report({{Invariant::kLeak, 0,
           std::to_string(descriptors) + " descriptors before opening, " + std::to_string(left) +
               " after closing"}});
  return 1;
}

bool WriterProcess::open() {
  SystemIoOptions options;
  options.backend = plan_.backend;
  auto io = make_system_io(options);
  if (!io.ok()) return report({{Invariant::kDoesNotOpen, 0, to_string(io.error())}});
  io_ = std::move(io).value();
  if (!report(check_for_kafka())) return false;
  const Status opened = open_when_free([this] {
    workload_.abandon();
    return workload_.open(io_);
  });
  if (opened.ok()) return true;
  return report({{Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())}});
}

/// Opens and closes the store without its logs, whose recovery is left to the next user.
Status WriterProcess::replay_journals() {
  const StoreOptions options = store_options_of(swarm_, io_, random_.below(kSwarmShardsMax));
  return open_when_free([&options]() -> Status {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, Store::open(options));
    return store->close();
  });
}

/// Kafka must either refuse the directories or find all the data. Some of those that it refuses are
/// replayed first; the others stay as they are, for a store that serves during the replay.
std::vector<Violation> WriterProcess::check_for_kafka() {
  const auto is_guarded = [this] {
    return kafka::has_journal_guard(io_->files(), swarm_.data_dirs);
  };
  if (plan_.crash != Crash::kNone && is_guarded()) {
    if (random_.percent(50)) return {};
    const Status replayed = replay_journals();
    if (!replayed.ok())
      return {{Invariant::kDoesNotOpen, 0, "replay: " + to_string(replayed.error())}};
  }
  if (is_guarded()) return {{Invariant::kLeak, 0, "a clean close leaves a journal's guard"}};
  CheckCounts checks;
  std::vector<Violation> violations =
      check_broker(io_->files(), swarm_.data_dirs, history_,
                   broker_options_of(swarm_.logs, plan_.crash, io_->clock().wall_ms()), checks);
  send(parent_, checks);
  return violations;
}

std::set<std::string> WriterProcess::temp_files(FileSystem& files) const {
  std::vector<std::string> directories;
  for (const std::string& data_dir : swarm_.data_dirs) {
    directories.push_back(data_dir);
    for (std::size_t n = 0; n < swarm_.logs.size(); ++n)
      directories.push_back(data_dir + "/t-" + std::to_string(n));
  }
  std::set<std::string> found;
  for (const std::string& directory : directories) {
    const auto entries = files.list(directory);
    if (!entries.ok()) continue;
    for (const DirEntry& entry : *entries)
      if (entry.name.starts_with(kTempPrefix)) found.insert(directory + "/" + entry.name);
  }
  return found;
}

/// Recovery removes temporary files. One that the store is writing right now disappears soon.
void WriterProcess::check_temp_files(FileSystem& files, std::vector<Violation>& out) const {
  std::set<std::string> left = temp_files(files);
  for (int i = 0; i < kTempLooks && !left.empty(); ++i) {
    std::this_thread::sleep_for(kTempPause);
    const std::set<std::string> now = temp_files(files);
    for (auto at = left.begin(); at != left.end();)
      at = now.count(*at) == 0 ? left.erase(at) : std::next(at);
  }
  for (const std::string& path : left)
    out.push_back({Invariant::kLeak, 0, "recovery leaves " + path});
}

bool WriterProcess::recover() {
  CheckResult result =
      check_recovered(workload_.logs(), workload_.errors(), history_, {plan_.crash, 0});
  check_temp_files(io_->files(), result.violations);
  result.checks.count(Invariant::kLeak);
  send(parent_, result.checks);
  if (!report(result.violations)) return false;
  send(parent_, Recovered{result.acknowledged_checked, result.segments_most, result.open_txn,
                          std::move(result.logs)});
  return true;
}

bool WriterProcess::serve() {
  OperationWeights weights = swarm_.weights;
  weights[static_cast<std::size_t>(OperationKind::kReopen)] = 0;
  weights[static_cast<std::size_t>(OperationKind::kFault)] = 0;
  send(parent_, Phase::kServing);
  workload_.begin();
  if (!report(workload_.take_violations())) return false;
  for (std::uint64_t done = 0; !plan_.operations || done < *plan_.operations; ++done) {
    const Operation operation = draw_operation(weights, random_.next());
    workload_.perform(operation);
    if (!report(workload_.take_violations())) return false;
  }
  return true;
}

bool WriterProcess::close() {
  send(parent_, Phase::kClosing);
  workload_.close();
  if (!report(workload_.take_violations())) return false;
  if (!workload_.closed_clean()) {
    return report({{Invariant::kDoesNotOpen, 0, "a clean close was not clean"}});
  }
  send(parent_, Phase::kClosed);
  return true;
}

}  // namespace

int run_writer_process(const Swarm& swarm, const History& history, const ClientState& clients,
                       const WriterPlan& plan, const Channel& parent) {
  return WriterProcess(swarm, history, clients, plan, parent).run();
}

}  // namespace oncelog::torture
