// Turning the broker's events, the store's and the clock in one loop.
#include "tests/tools/broker/sim_broker.h"

#include <algorithm>
#include <cstdlib>

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

}  // namespace

bool SimLoop::run_one() {
  if (const Task task = timers_.take_due(clock_.monotonic_ns())) {
    task();
    return true;
  }
  if (tasks_.empty()) return false;
  const Task task = std::move(tasks_.front());
  tasks_.pop_front();
  task();
  return true;
}

SimBroker::SimBroker(const std::function<void(BrokerOptions&)>& adjust,
                     std::shared_ptr<SimDisk> disk, std::shared_ptr<FaultPlan> faults)
    : disk_(std::move(disk)), faults_(std::move(faults)) {
  options_.data_dirs = {"/data"};
  options_.journal_bytes_max = 256 << 10;
  options_.driver = Driver::kCaller;
  options_.internal_partitions = 1;
  options_.log.zero_ahead_commits = kUnlimited;  // fewer operations
  if (adjust) adjust(options_);
  if (!start().ok()) std::abort();
}

SimBroker::~SimBroker() {
  end_process();
}

Status SimBroker::start() {
  io_ = std::make_shared<SimIo>(disk_, SimOptions{++lives_, clock_});
  loop_ = std::make_unique<SimLoop>(*clock_);
  BrokerOptions options = options_;
  options.io = io_;
  if (faults_) options.io = std::make_shared<FaultIo>(io_, faults_);
  ONCELOG_TRY_ASSIGN(broker_, Broker::open(*loop_, std::move(options)));
  return {};
}

void SimBroker::restart() {
  if (!broker_->close().ok()) std::abort();
  broker_.reset();
  if (!start().ok()) std::abort();
}

void SimBroker::end_process() {
  io_->kill();
  disk_->kill(lives_);
  broker_.reset();
  loop_.reset();
}

void SimBroker::kill() {
  end_process();
  if (!start().ok()) std::abort();
}

bool SimBroker::run_until(const std::function<bool()>& done) {
  constexpr std::int64_t kPatienceMs = 60'000;
  const std::int64_t deadline = clock_->wall_ms() + kPatienceMs;
  while (!done()) {
    if (clock_->wall_ms() > deadline) return false;
    if (loop_->run_one() || io_->executor().run_one()) continue;
    // With nothing in flight the clock goes on by this.
    broker_->store().poll(kNsPerMs);
  }
  return true;
}

void SimBroker::run_for(std::int64_t ms) {
  const std::int64_t until = clock_->wall_ms() + ms;
  run_until([&] { return clock_->wall_ms() >= until; });
}

SimClient::SimClient(SimBroker& broker)
    : sim_(broker), session_(std::make_shared<Session>(broker.broker(), *this, "10.0.0.1")) {}

void SimClient::send_bytes(const std::vector<std::byte>& request) {
  Frame frame{std::shared_ptr<std::byte[]>(new std::byte[request.size()]), request.size()};
  std::copy(request.begin(), request.end(), frame.bytes().begin());
  waiting_.push_back(std::move(frame));
  ready();
}

void SimClient::ready() {
  if (std::exchange(running_, true)) return;
  while (!waiting_.empty() && !closed_ && session_->is_ready()) {
    const Frame frame = std::move(waiting_.front());
    waiting_.pop_front();
    session_->begin(frame);
  }
  running_ = false;
}

void SimClient::send(Encoded answer) {
  std::vector<std::byte> flat;
  flat.reserve(answer.size());
  std::size_t at = 0;
  const auto add_bytes = [&](std::size_t until) {
    flat.insert(flat.end(), answer.bytes.begin() + static_cast<std::ptrdiff_t>(at),
                answer.bytes.begin() + static_cast<std::ptrdiff_t>(until));
    at = until;
  };
  for (const Encoded::Insert& insert : answer.files) {
    add_bytes(insert.at);
    file_bytes_ += insert.range.bytes;
    std::vector<std::byte> part(static_cast<std::size_t>(insert.range.bytes));
    const auto read = insert.range.file->read_at(insert.range.position, part);
    if (!read.ok() || *read != part.size()) faults_ += "a range of a file cannot be read; ";
    flat.insert(flat.end(), part.begin(), part.end());
  }
  add_bytes(answer.bytes.size());
  answers_.push_back(std::move(flat));
  ready();  // as a connection does once its output has drained
}

void SimClient::close(const std::string& why) {
  closed_ = true;
  why_ = why;
  session_->end();
}

}  // namespace oncelog::tools::broker
