// The child process of a world that is killed.
#include "tools/torture/kill/life.h"

#include <unistd.h>

#include <chrono>
#include <iterator>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"

#include "index/derived_file.h"
#include "storage/base/assert.h"
#include "tools/torture/check/broker_check.h"
#include "tools/torture/check/check.h"
#include "tools/torture/kafka/journal_guard.h"
#include "tools/torture/kill/descriptors.h"
#include "tools/torture/kill/messages.h"
#include "tools/torture/kill/open_when_free.h"

namespace oncelog::torture {
namespace {

/// More than one operation can say. With less room left it does nothing more.
constexpr std::size_t kRoomBytes = 512 << 10;
constexpr int kTempLooks = 20;
constexpr auto kTempPause = std::chrono::milliseconds(20);

class Liar : public EventSink {
 public:
  Liar(const Tell& tell, EventSink& to) : tell_(tell), to_(to) {}
  void record(const Event& event) override { tell_(event, to_); }

 private:
  const Tell& tell_;
  EventSink& to_;
};

class Life : private EventSink {
 public:
  Life(const Swarm& swarm, const History& history, const Carried& carried, const LifePlan& plan,
       Channel& channel, int bell)
      : swarm_(swarm),
        history_(history),
        plan_(plan),
        channel_(channel),
        bell_(bell),
        random_(plan.seed),
        liar_(plan.tell, *this),
        workload_(swarm, teller(), surroundings()) {
    workload_.carry_on(carried);
  }

  int run();

 private:
  Surroundings surroundings() {
    Surroundings out;
    out.keep_copy = [this](LogNumber log, const SentCopy& copy) {
      say(FrameKind::kCopy, encode_copy(log, copy));
    };
    return out;
  }
  void record(const Event& event) override { say(FrameKind::kEvent, encode(event)); }
  EventSink& teller() {
    if (plan_.tell) return liar_;
    return *this;
  }
  void say(FrameKind kind, std::span<const std::byte> payload) {
    const bool said = channel_.put(kind, payload);
    ONCELOG_ASSERT(said);  // what was asked must never be forgotten
  }
  void ring(char what) const { static_cast<void>(::write(bell_, &what, 1)); }
  bool report(const std::vector<Violation>& violations);
  void report_checks(const CheckCounts& checks) {
    say(FrameKind::kChecked, std::as_bytes(std::span(&checks, 1)));
  }
  bool open();
  bool recover();
  Status replay_journals();
  std::vector<Violation> check_for_kafka();
  void check_broker(FileSystem& files, std::vector<Violation>& out);
  std::set<std::string> temp_files(FileSystem& files) const;
  void check_temp_files(FileSystem& files, std::vector<Violation>& out) const;
  bool serve();
  bool close();

  const Swarm& swarm_;
  const History& history_;
  const LifePlan& plan_;
  Channel& channel_;
  int bell_;
  sim::Random random_;
  Liar liar_;
  Workload workload_;
  std::shared_ptr<Io> io_;
};

bool Life::report(const std::vector<Violation>& violations) {
  for (const Violation& violation : violations)
    say(FrameKind::kViolation, encode_violation(violation));
  return violations.empty();
}

int Life::run() {
  const std::size_t descriptors = open_descriptors();
  if (!open() || !recover() || !serve() || !close()) return 1;
  io_ = nullptr;
  const std::size_t left = open_descriptors();
  CheckCounts checks;
  checks.count(Invariant::kLeak);
  report_checks(checks);
  if (left == descriptors) return 0;
  report({{Invariant::kLeak, 0,
           std::to_string(descriptors) + " descriptors before opening, " + std::to_string(left) +
               " after closing"}});
  return 1;
}

bool Life::open() {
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
Status Life::replay_journals() {
  const StoreOptions options = store_options_of(swarm_, io_, random_.below(kSwarmShardsMax));
  return open_when_free([&options]() -> Status {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, Store::open(options));
    return store->close();
  });
}

/// Kafka must either refuse the directories or find all the data. Some of those that it refuses are
/// replayed first; the others stay as they are, for a store that serves during the replay.
std::vector<Violation> Life::check_for_kafka() {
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
  std::vector<Violation> violations;
  check_broker(io_->files(), violations);
  return violations;
}

void Life::check_broker(FileSystem& files, std::vector<Violation>& out) {
  BrokerOptions options;
  options.crash = plan_.crash;
  options.configs.clear();
  for (const LogOptions& log : swarm_.logs) {
    kafka::LoaderConfig config;
    config.index_interval_bytes = log.index_interval_bytes;
    config.segment_index_bytes = log.segment_index_bytes;
    config.producer_expiration_ms = log.producer_expiration_ms;
    config.now_ms = io_->clock().wall_ms();
    options.configs.push_back(config);
  }
  CheckCounts checks;
  out = torture::check_broker(files, swarm_.data_dirs, history_, options, checks);
  report_checks(checks);
}

std::set<std::string> Life::temp_files(FileSystem& files) const {
  std::vector<std::string> directories;
  for (const std::string& root : swarm_.data_dirs) {
    directories.push_back(root);
    for (std::size_t n = 0; n < swarm_.logs.size(); ++n)
      directories.push_back(root + "/t-" + std::to_string(n));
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

/// What an unfinished write of a file left is gone after recovery. One that the store is writing
/// just now goes soon.
void Life::check_temp_files(FileSystem& files, std::vector<Violation>& out) const {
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

bool Life::recover() {
  CheckResult result =
      check_recovered(workload_.logs(), workload_.errors(), history_, {plan_.crash, 0});
  check_temp_files(io_->files(), result.violations);
  result.checks.count(Invariant::kLeak);
  report_checks(result.checks);
  if (!report(result.violations)) return false;
  say(FrameKind::kRecovered, encode_recovered({result.acknowledged_checked, result.segments_most,
                                               result.open_txn, std::move(result.logs)}));
  return true;
}

bool Life::serve() {
  OperationWeights weights = swarm_.weights;
  weights[static_cast<std::size_t>(OperationKind::kReopen)] = 0;
  weights[static_cast<std::size_t>(OperationKind::kFault)] = 0;
  ring(kServing);
  workload_.begin();
  if (!report(workload_.take_complaints())) return false;
  for (std::uint64_t done = 0; !plan_.operations || done < *plan_.operations; ++done) {
    if (channel_.bytes_free() < kRoomBytes) {
      if (plan_.operations) break;
      ::pause();
    }
    const Operation operation = draw_operation(weights, random_.next());
    workload_.perform(operation);
    if (!report(workload_.take_complaints())) return false;
  }
  return true;
}

bool Life::close() {
  ring(kClosing);
  workload_.close();
  if (!report(workload_.take_complaints())) return false;
  if (!workload_.closed_clean()) {
    return report({{Invariant::kDoesNotOpen, 0, "a clean close was not clean"}});
  }
  say(FrameKind::kClosed, {});
  return true;
}

}  // namespace

int live(const Swarm& swarm, const History& history, const Carried& carried, const LifePlan& plan,
         Channel& channel, int bell) {
  return Life(swarm, history, carried, plan, channel, bell).run();
}

}  // namespace oncelog::torture
