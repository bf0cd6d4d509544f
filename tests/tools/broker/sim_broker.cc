// Turning the broker's events, the store's and the clock in one loop.
#include "tests/tools/broker/sim_broker.h"

#include <cstdlib>

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

}  // namespace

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

SimClient::SimClient(SimBroker& broker, std::string principal, std::string listener)
    : MemoryConnection(broker.broker(), broker.broker().loop(), "10.0.0.1", std::move(listener),
                       std::move(principal)),
      sim_(broker) {}

void SimClient::on_response(const Encoded& response) {
  for (const Encoded::Insert& insert : response.inserts)
    file_bytes_ += insert.range.bytes;
  Result<std::vector<std::byte>> flat = flatten_frame(response);
  if (flat.ok()) {
    answers_.push_back(std::move(flat).value());
  } else {
    faults_ += "a range of a file cannot be read; ";
  }
}

void SimClient::on_closed(const std::string& why) {
  closed_ = true;
  why_ = why;
}

}  // namespace oncelog::tools::broker
