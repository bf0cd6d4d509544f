// Starts, steps and ends a broker's process, in the order that `oncelog serve` uses.
#include "tools/torture/cluster/machines/broker_machine.h"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/net/ask.h"
#include "tools/torture/cluster/machines/memory_connection.h"

namespace oncelog::tools::broker::simulation {

class BrokerMachine::End final : public ServerEnd, private MemoryConnection {
 public:
  End(BrokerMachine& machine, SimNetwork::Respond respond)
      : MemoryConnection(*machine.broker_, machine.choose_network_loop(), "10.0.0.1", "PLAINTEXT"),
        owner_(machine),
        respond_(std::move(respond)) {}
  End(const End&) = delete;
  End& operator=(const End&) = delete;
  ~End() override { end_session(); }

  void deliver(std::vector<std::byte> frame) override {
    receive(std::span(frame).subspan(kLengthBytes));
  }

 private:
  /// As with `sendfile`, a range of a file that was truncated meanwhile breaks the connection.
  void on_response(const Encoded& response) override {
    if (owner_.process().dead()) return;
    // A range can leave the page cache between its fetch and its sendfile.
    const std::uint64_t cold_reads = owner_.process().cold_reads();
    Result<std::vector<std::byte>> frame = flatten_frame(response);
    owner_.allowed_cold_reads_ += owner_.process().cold_reads() - cold_reads;
    respond_(frame.ok() ? std::move(frame).value() : std::vector<std::byte>());
  }
  void on_closed(const std::string& why) override {
    if (owner_.is_serving() && !owner_.process().dead())
      owner_.context_.report(owner_.id(), "closed a connection: " + why);
    respond_({});
  }

  BrokerMachine& owner_;
  const SimNetwork::Respond respond_;
};

BrokerMachine::BrokerMachine(const MachineContext& context, BrokerOptions options,
                             std::uint64_t seed)
    : context_(context), options_(std::move(options)), random_(seed) {
  wipe();
}

BrokerMachine::~BrokerMachine() {
  if (loop_ != nullptr) end_process(Crash::kKill);
}

bool BrokerMachine::is_serving() const {
  return broker_ != nullptr && broker_->cluster()->is_serving();
}

void BrokerMachine::wipe() {
  ONCELOG_ASSERT(!is_running());
  const MetadataMode mode = random_.percent(50) ? MetadataMode::kStrict : MetadataMode::kJournalled;
  machine_.emplace(std::make_shared<SimDisk>(mode), context_.clock, [this](std::shared_ptr<Io> io) {
    return context_.wrap_io ? context_.wrap_io(id(), std::move(io)) : io;
  });
}

void BrokerMachine::start_loops(BrokerOptions& options) {
  const auto work_delay_ns = [this] {
    const std::uint64_t range_ns = random_.percent(3) ? 40'000'000 : 1'000'000;
    return static_cast<std::int64_t>(random_.below(range_ns));
  };
  loop_ = &loops_.emplace_back(*context_.clock, work_delay_ns);
  if (!options.cluster) return;
  options.cluster->network = context_.network.attach(id(), *loop_);
  options.cluster->seed = random_.next();
  for (std::int32_t i = 0; options.network_threads > 1 && i < options.network_threads; ++i) {
    options.network_loops.push_back(&loops_.emplace_back(*context_.clock, work_delay_ns));
    options.cluster->loop_networks.push_back(context_.network.attach(id(), loops_.back()));
  }
}

SimLoop& BrokerMachine::choose_network_loop() {
  return loops_.size() == 1 ? *loop_ : loops_[1 + random_.below(loops_.size() - 1)];
}

void BrokerMachine::start(std::optional<std::uint64_t> crash_after, Crash how) {
  if (is_running()) return;
  ++starts_;
  context_.trace.line("broker {}: starts", id());
  write_faults_ = std::make_shared<FaultPlan>();
  machine_->clear_faults();
  machine_->start_process_now(random_.next(), write_faults_);
  const auto latency_ns = [this] {
    return static_cast<std::int64_t>(
        random_.below(static_cast<std::uint64_t>(disk_latency_us_) * 2000));
  };
  const auto changed = [this](const std::string& path, bool is_removed) {
    if (file_listener_ && broker_ && !is_ending()) file_listener_(path, is_removed);
  };
  timed_io_ = std::make_shared<TimedIo>(machine_->io(), latency_ns, changed);
  if (crash_after) crash_soon(*crash_after, how);
  BrokerOptions options = options_;
  options.io = timed_io_;
  start_loops(options);
  Result<std::unique_ptr<Broker>> opened = Broker::open(*loop_, std::move(options));
  if (!opened.ok()) {
    exit_ = opened.status();
    return finish_process();
  }
  broker_ = std::move(opened).value();
  allowed_cold_reads_ = process().cold_reads();
  broker_->cluster()->when_serving([this] { listen(); });
  broker_->cluster()->when_failed([this](const Error& error) { exit_ = Status(error); });
}

void BrokerMachine::listen() {
  context_.network.listen(id(), [this](SimNetwork::Respond respond) {
    return std::make_unique<End>(*this, std::move(respond));
  });
}

void BrokerMachine::stop() {
  if (!is_running() || std::exchange(is_stopping_, true)) return;
  loop_->post([this] {
    broker_->cluster()->shut_down([this] {
      if (!exit_) exit_ = Status();
    });
  });
}

void BrokerMachine::crash(Crash how) {
  if (has_suspended_job_) {
    pending_crash_ = how;
    return process().kill();
  }
  context_.trace.line("broker {}: {}", id(), how == Crash::kKill ? "killed" : "loses power");
  if (loop_ != nullptr) end_process(how);
  if (how == Crash::kKill) return;
  constexpr std::array kModes{PowerCut::kNoneKept, PowerCut::kNoneKept, PowerCut::kPrefix,
                              PowerCut::kSubset, PowerCut::kTorn};
  const PowerCut mode = kModes.at(random_.below(kModes.size()));
  machine_->disk().power_cut(mode, random_.next());
}

void BrokerMachine::crash_soon(std::uint64_t operations, Crash how) {
  if (!timed_io_) return;
  pending_crash_ = how;
  machine_->stop_process_after(operations);
}

void BrokerMachine::fail_directory(const std::string& data_dir) {
  if (!is_running()) return;
  context_.trace.line("broker {}: {} fails", id(), data_dir);
  const Status added =
      machine_->faults().add({.on = FaultPoint::kChange, .file = data_dir + '*', .times = -1});
  ONCELOG_ASSERT(added.ok());
}

void BrokerMachine::fail_writes(int sys_errno, std::int64_t count) {
  if (!is_running()) return;
  context_.trace.line("broker {}: {} writes fail with errno {}", id(), count, sys_errno);
  const Status added = write_faults_->add({.times = count, .sys_errno = sys_errno});
  ONCELOG_ASSERT(added.ok());
}

void BrokerMachine::allow_writes() {
  if (write_faults_) write_faults_->clear();
}

void BrokerMachine::set_disk_stalled(bool is_stalled) {
  if (timed_io_) timed_io_->set_stalled(is_stalled);
}

std::vector<std::string> BrokerMachine::files() const {
  std::vector<std::string> paths = machine_->disk().paths();
  std::erase_if(paths, [](const std::string& path) { return path.ends_with('/'); });
  for (std::string& path : paths)
    path.insert(0, 1, '/');
  std::ranges::sort(paths);
  return paths;
}

void BrokerMachine::run_job(Loop::Task work) {
  if (is_running()) loop_->block_on(kMovePool, std::move(work), [] {});
}

bool BrokerMachine::is_in_job() const {
  return std::ranges::any_of(loops_, [](const SimLoop& loop) { return loop.pool().has_value(); });
}

bool BrokerMachine::can_suspend_job() const {
  return !has_suspended_job_ && loop_->pool() == kMovePool && !timed_io_->is_in_task();
}

void BrokerMachine::suspend_job(const std::function<void()>& meanwhile) {
  ONCELOG_ASSERT(can_suspend_job());
  has_suspended_job_ = true;
  meanwhile();
  has_suspended_job_ = false;
}

void BrokerMachine::cancel_crash() {
  if (timed_io_) process().crash_at(UINT64_MAX);
}

void BrokerMachine::set_paused(bool paused) {
  is_paused_ = paused && is_running();
  context_.network.set_paused(id(), is_paused_);
}

/// Closes the broker after it has stopped or failed, unless it crashes first.
void BrokerMachine::finish_process() {
  Status outcome = exit_.value_or(Status());
  if (broker_ && !process().dead()) {
    context_.network.stop_listening(id(), true);
    const Status closed = broker_->close();
    if (outcome.ok() && !closed.ok()) {
      Error error = closed.error();
      error.message += " (at the close)";
      outcome = error;
    }
  }
  if (process().dead()) return crash(pending_crash_);
  context_.trace.line("broker {}: exits", id());
  if (!outcome.ok()) context_.report(id(), "failed: " + to_string(outcome.error()));
  end_process(Crash::kKill);
}

void BrokerMachine::end_process(Crash how) {
  process().kill();
  machine_->disk().kill(random_.next());
  context_.network.stop_listening(id(), how == Crash::kKill);
  broker_.reset();
  // Tasks may own parts of the store, whose destruction posts further tasks.
  do {
    for (SimLoop& loop : loops_)
      loop.clear();
  } while (process().executor().run_pending() > 0 || loops_due_ns() != SimLoop::kNever);
  timed_io_.reset();
  loop_ = nullptr;
  loops_.clear();
  exit_.reset();
  is_stopping_ = false;
  set_paused(false);
}

std::int64_t BrokerMachine::next_due_ns() const {
  if (!is_running() || is_paused_) return SimLoop::kNever;
  if (process().dead()) return 0;
  return std::min(loops_due_ns(), timed_io_->next_due_ns());
}

std::int64_t BrokerMachine::loops_due_ns() const {
  std::int64_t due_ns = SimLoop::kNever;
  for (const SimLoop& loop : loops_)
    due_ns = std::min(due_ns, loop.next_due_ns());
  return due_ns;
}

/// The seed chooses among the loops. Returns whether the task belongs to a worker.
bool BrokerMachine::run_task() {
  const std::size_t first = random_.below(loops_.size());
  for (std::size_t i = 0; i < loops_.size(); ++i) {
    SimLoop& loop = loops_[(first + i) % loops_.size()];
    if (loop.run_one()) return loop.ran_work();
  }
  return false;
}

bool BrokerMachine::take_cold_reads() {
  return is_running() &&
         std::exchange(allowed_cold_reads_, process().cold_reads()) != process().cold_reads();
}

bool BrokerMachine::step() {
  if (random_.below(200) == 0) process().drop_caches();
  const std::int64_t now_ns = context_.clock->monotonic_ns();
  const bool store_is_due = timed_io_->next_due_ns() <= now_ns;
  const bool polls = store_is_due && (loops_due_ns() > now_ns || random_.percent(30));
  // The process may have crashed while it received a request.
  const bool changed = polls && !process().dead() && timed_io_->poll(broker_->store());
  if (polls || (!process().dead() && run_task())) allowed_cold_reads_ = process().cold_reads();
  if (!is_ending() || has_suspended_job_) return changed;
  finish_process();
  return false;
}

}  // namespace oncelog::tools::broker::simulation
