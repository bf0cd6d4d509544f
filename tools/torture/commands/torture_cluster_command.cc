// `oncelog torture cluster`: replication and transactions among simulated brokers.
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "tools/common/text.h"
#include "tools/torture/cluster/cluster_run.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/sim/seeds.h"

namespace oncelog::tools {
namespace {

namespace simulation = broker::simulation;

struct TortureClusterArguments {
  std::optional<std::int64_t> seconds;
  std::string seeds;
  std::optional<std::int64_t> only;
  std::int64_t threads = 2;
  std::string fault;
  bool json = false;
};

Json named_counts_json(const simulation::NamedCounts& counts) {
  Json object = Json::object();
  for (const auto& [name, count] : counts)
    object.set(name, count);
  return object;
}

void print_named_counts(std::string_view title, const simulation::NamedCounts& counts) {
  print_line("{:>10}  {}", "count", title);
  for (const auto& [name, count] : counts)
    print_line("{:>10}  {}", count, name);
  print_line("");
}

void print_cluster_summary(const simulation::Findings& all, const torture::SeedsResult& run,
                           bool json) {
  const std::uint64_t seeds = run.last + 1 - run.first;
  const std::string hash = text("{:016x}", all.trace_hash);
  if (json) {
    Json failing = Json::array();
    for (const std::uint64_t seed : run.tally.failing_seeds())
      failing.push(seed);
    print_line("{}", to_text(Json::object({{"mode", "cluster"},
                                           {"seeds", seeds},
                                           {"first_seed", run.first},
                                           {"seconds", rounded(run.seconds)},
                                           {"violations", all.violations.size()},
                                           {"failing_seeds", failing},
                                           {"trace_hash", hash},
                                           {"faults", named_counts_json(all.faults)},
                                           {"commit_steps", named_counts_json(all.commit_steps)},
                                           {"events", named_counts_json(all.events)},
                                           {"guarantees", guarantees_json(all.checks)}})));
    return;
  }
  print_named_counts("fault", all.faults);
  print_named_counts("step of a commit at which a leader was replaced", all.commit_steps);
  print_named_counts("event", all.events);
  print_guarantees(all.checks);
  print_line("{} seeds in {:.1f} s: {} violations, trace hash {}", seeds, run.seconds,
             all.violations.size(), hash);
}

/// Prints each violation at once, because a later seed may abort the process.
torture::RunResult report_cluster_seed(const simulation::Findings& findings) {
  torture::RunResult result;
  for (const simulation::Findings::Violation& violation : findings.violations) {
    const torture::Failure failure{.seed = violation.seed,
                                   .how = text("after {} simulated ms", violation.time_ms),
                                   .violation = {violation.invariant, 0, violation.what}};
    print_failure("cluster", failure);
    result.tally.fail(failure);
  }
  std::fflush(stdout);
  return result;
}

int run_cluster(const TortureClusterArguments& arguments) {
  const Result<SeedRange> range = choose_seeds(arguments.seeds, arguments.only);
  if (!range.ok()) return fail(range.error());
  simulation::ClusterRunOptions options;
  options.planted = simulation::find_planted_cluster_fault(arguments.fault);
  if (options.planted == nullptr && !arguments.fault.empty()) {
    std::string names;
    for (const simulation::PlantedClusterFault& fault : simulation::planted_cluster_faults())
      names += text("{}{}", names.empty() ? "" : ", ", fault.name);
    return fail(make_error(ErrorCode::kInvalidArgument,
                           text("--fault must be one of {}; got '{}'", names, arguments.fault)));
  }
  if (arguments.only) {
    options.trace = [](const std::string& line) {
      print_lines(line);
      std::fflush(stdout);
    };
  }
  std::mutex mutex;
  simulation::Findings all;
  torture::SeedsOptions seeds;
  seeds.first = range->first;
  seeds.last = arguments.only ? range->first : range->last;
  seeds.seconds = range->seconds(arguments.seconds);
  seeds.threads = static_cast<std::uint32_t>(arguments.threads);
  name_seed_on_crash("cluster", seeds);
  seeds.run = [&](const torture::RunOptions& run) {
    simulation::ClusterRunOptions own = options;
    own.seed = run.seed;
    const simulation::Findings findings = simulation::run_cluster_seed(own);
    const std::lock_guard lock(mutex);
    all.add(findings);
    return report_cluster_seed(findings);
  };
  print_cluster_summary(all, torture::run_seeds(seeds), arguments.json);
  return all.violations.empty() ? kExitFine : kExitDamaged;
}

}  // namespace

void add_torture_cluster(Command& torture) {
  const auto arguments = std::make_shared<TortureClusterArguments>();
  torture
      .add("cluster",
           "Inject faults into a simulated cluster of brokers.\n"
           "Runs 3 to 5 brokers, a model of Kafka's controller and clients under crashes, pauses,\n"
           "full and wiped disks, network faults and reassignments. A violation is printed as one\n"
           "JSON line with its seed, and sets exit code 1.",
           "oncelog torture cluster --seeds 1..100")
      .number("--seconds", arguments->seconds, kSecondsHelp, 1, 86400)
      .text("--seeds", arguments->seeds, kSeedsHelp)
      .number("--seed", arguments->only, "this seed only, with a line for each step", 0)
      .number("--threads", arguments->threads, "number of seeds to run concurrently", 1, 64)
      .text("--fault", arguments->fault, "plant this fault of `torture self-test`")
      .flag("--json", arguments->json, "print the summary as a JSON object")
      .action([arguments] { return run_cluster(*arguments); });
}

}  // namespace oncelog::tools
