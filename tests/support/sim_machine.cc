// Starts, stops and copies a simulated machine.
#include "tests/support/sim_machine.h"

#include <filesystem>
#include <optional>
#include <utility>

namespace oncelog::testing {

SimMachine::SimMachine(std::shared_ptr<SimDisk> disk) : disk_(std::move(disk)) {
  kill();
}

SimMachine::~SimMachine() {
  store_.reset();  // its listener uses this object
}

Status SimMachine::start(std::vector<std::string> data_dirs) {
  kill();
  events_.clear();
  StoreOptions options = options_;
  options.data_dirs = std::move(data_dirs);
  options.io = std::make_shared<FaultIo>(io_, faults_);
  options.listener = [this](const StoreEvent& event) { events_.push_back(event); };
  ONCELOG_TRY_ASSIGN(store_, Store::open(options));
  run_until_idle();
  return {};
}

void SimMachine::kill() {
  disk_->kill(++seed_);
  store_.reset();
  clock_->advance_ms(1000);
  io_ = std::make_shared<SimIo>(disk_, SimOptions{seed_, clock_});
  io_->on_operation(hook_);
}

void SimMachine::on_operation(std::function<void(const SimOperation&)> hook) {
  hook_ = std::move(hook);
  io_->on_operation(hook_);
}

void SimMachine::lose_power(PowerCut mode, std::uint64_t seed) {
  disk_->power_cut(mode, seed);
  kill();
}

void SimMachine::run_until_idle() {
  for (int round = 0; round < 50; ++round)
    store_->poll();
}

void SimMachine::for_each_crash_state(const std::function<void()>& action,
                                      const std::function<void(SimMachine&)>& check) {
  std::vector<std::shared_ptr<SimDisk>> disks;
  io_->on_operation([&](const SimOperation&) { disks.push_back(disk_->clone()); });
  action();
  io_->on_operation(hook_);
  disks.push_back(disk_->clone());
  const std::vector<std::optional<PowerCut>> modes{std::nullopt, PowerCut::kNoneKept,
                                                   PowerCut::kSubset, PowerCut::kPrefix};
  for (std::size_t point = 0; point < disks.size(); ++point) {
    for (const std::optional<PowerCut> mode : modes) {
      SCOPED_TRACE("before operation " + std::to_string(point) + ", " +
                   std::string(mode ? to_string(*mode) : "kill"));
      SimMachine crashed(disks[point]->clone());
      crashed.options_ = options_;
      if (mode) crashed.lose_power(*mode, point);
      check(crashed);
      if (::testing::Test::HasFailure()) return;
    }
  }
}

void SimMachine::rename(const std::string& from, const std::string& to) {
  FileSystem& files = io_->files();
  ASSERT_OK(files.rename(from, to));
  for (const std::string& path : {from, to})
    ASSERT_OK(files.sync_directory(std::filesystem::path(path).parent_path()));
}

std::vector<std::string> SimMachine::paths_with(const std::string& part) const {
  std::vector<std::string> paths = disk_->paths();
  std::erase_if(paths, [&](const std::string& path) { return !path.contains(part); });
  return paths;
}

}  // namespace oncelog::testing
