// After any crash, all data directories together and each one alone must have the last
// acknowledged state, or one that was requested after it.
#include "tools/torture/sim/security_run.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/sim.h"

#include "storage/sim/random.h"
#include "tools/common/metadata/security_storage.h"
#include "tools/common/text.h"
#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/sim/describe.h"

namespace oncelog::torture {
namespace {

using tools::SecurityChange;
using tools::SecurityFile;
using tools::SecurityStorage;

class SecurityRun {
 public:
  explicit SecurityRun(const RunOptions& options)
      : options_(options),
        random_(options.seed ^ 0x5ec0'71f1'1e00'0001U),
        machine_(options.wrap_io) {
    SimIo io(machine_.shared_disk());
    for (std::uint64_t count = 1 + random_.below(3); count > 0; --count) {
      data_dirs_.push_back(tools::text("/data{}", count));
      expect(io.files().make_directory(data_dirs_.back()));
    }
    expect(io.files().sync_directory("/"));
    machine_.on_operation([this](const SimOperation& operation) {
      trace("    " + describe(operation));
      if (random_.percent(kCrashStatePercent)) examine(*machine_.disk().clone());
    });
  }

  Tally run() && {
    constexpr std::uint64_t kProcesses = 3;
    for (std::uint64_t generation = 0; generation < kProcesses && tally_.violations == 0;
         ++generation) {
      run_process(generation);
      trace("security: " + crash(machine_.disk()));
    }
    return std::move(tally_);
  }

 private:
  static constexpr std::uint64_t kCrashStatePercent = 8;  // of the I/O operations
  static constexpr std::uint64_t kOperationsPerCopy = 9;

  void run_process(std::uint64_t generation) {
    machine_.start_process_now(1);
    SecurityStorage storage(machine_.io()->files(), std::to_string(generation));
    bool is_faulty = arm_fault(machine_.process());
    const Status loaded = storage.load({data_dirs_}).status();
    if (!is_faulty) expect(loaded);
    if (!loaded.ok()) return;
    check(storage.contents(), "the run itself");
    const Status repaired = storage.repair();
    // A fault may have hidden a copy, which is then not repaired.
    if (!is_faulty && expect(repaired)) allowed_ = {storage.contents()};
    for (std::uint64_t left = 1 + random_.below(3); left > 0 && !machine_.is_process_dead();
         --left) {
      is_faulty = arm_fault(machine_.process()) || is_faulty;
      const Status committed = change(storage);
      if (!is_faulty) expect(committed);
    }
  }

  bool arm_fault(SimIo& sim) {
    if (!random_.percent(30)) return false;
    const std::uint64_t index =
        sim.operation_count() + random_.below(kOperationsPerCopy * data_dirs_.size());
    if (random_.percent(30)) {
      sim.crash_at(index);
      return true;
    }
    sim.fail_at(index, random_.percent(50) ? EIO : ENOSPC);
    // A second error hits the attempt to undo the change.
    if (random_.percent(50)) sim.fail_at(index + 1 + random_.below(kOperationsPerCopy), EIO);
    return true;
  }

  Status change(SecurityStorage& storage) {
    const SecurityChange change = draw_change(storage.contents());
    SecurityFile next = storage.contents();
    next.apply(change);
    allowed_.push_back(next);
    Status committed = storage.commit(change);
    trace("security: change " + (committed.ok() ? "acknowledged" : to_string(committed.error())));
    if (!committed.ok()) return committed;
    allowed_ = {std::move(next)};
    examine(*machine_.disk().clone());
    return {};
  }

  /// An empty change acknowledges the present state, as a repeated request does.
  SecurityChange draw_change(const SecurityFile& contents) {
    SecurityChange change;
    if (random_.percent(15)) return change;
    const std::string unique = std::to_string(random_.next());
    if (!contents.acls.empty() && random_.percent(50))
      change.acls.push_back({*contents.acls.begin(), false});
    // A long name makes the file span pages.
    const std::string name = unique + std::string(random_.percent(20) ? 5000 : 0, 'x');
    change.acls.push_back(
        {{tools::ResourceType::kTopic, name, tools::PatternType::kLiteral, "User:a", "*",
          tools::AclOperation::kRead, tools::AclPermission::kAllow}});
    auto& credential = change.credentials[{"a", tools::ScramMechanism::kSha256}];
    if (random_.percent(50)) credential = tools::ScramCredential{unique, unique, unique, 4096};
    return change;
  }

  std::string crash(SimDisk& disk) {
    const SimCrash drawn = SimCrash::draw(random_, 25, kLossyPowerCuts);
    drawn.apply(disk);
    return drawn.describe();
  }

  void examine(SimDisk& copy) {
    const std::string how = crash(copy);
    ++tally_.security_states;
    SimIo io(copy.clone());
    examine_directories(io, data_dirs_, how);
    if (data_dirs_.size() == 1) return;
    const std::string& only = data_dirs_.at(random_.below(data_dirs_.size()));
    examine_directories(io, {only}, tools::text("{}, only {} left", how, only));
  }

  void examine_directories(Io& io, const std::vector<std::string>& data_dirs,
                           const std::string& how) {
    SecurityStorage storage(io.files(), "examiner");
    const Status loaded = storage.load({data_dirs}).status();
    if (loaded.ok()) return check(storage.contents(), how);
    fail(Invariant::kAccessReverted, how,
         "the broker would not start: " + to_string(loaded.error()));
  }

  void check(const SecurityFile& found, const std::string& how) {
    tally_.checks.count(Invariant::kAccessReverted);
    const auto is_found = [&found](const SecurityFile& state) {
      return state.acls == found.acls && state.credentials == found.credentials;
    };
    if (std::ranges::any_of(allowed_, is_found)) return;
    fail(
        Invariant::kAccessReverted, how,
        tools::text("{} ACLs and {} credentials are neither the acknowledged state nor a later one",
                    found.acls.size(), found.credentials.size()));
  }

  bool expect(const Status& status) {
    if (!status.ok()) fail(Invariant::kUnexpectedError, "no fault", to_string(status.error()));
    return status.ok();
  }

  void fail(Invariant invariant, const std::string& how, const std::string& what) {
    trace(tools::text("security: VIOLATION after {}: {}", how, what));
    tally_.fail(
        {options_.seed, tally_.security_states, "security workload: " + how, {invariant, 0, what}});
  }

  void trace(const std::string& line) const {
    if (options_.trace) options_.trace(line);
  }

  const RunOptions& options_;
  sim::Random random_;
  Machine machine_;
  std::vector<std::string> data_dirs_;
  std::vector<SecurityFile> allowed_{SecurityFile()};
  Tally tally_;
};

}  // namespace

Tally run_security_workload(const RunOptions& options) {
  return SecurityRun(options).run();
}

}  // namespace oncelog::torture
