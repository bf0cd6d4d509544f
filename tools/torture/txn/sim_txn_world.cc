// Lives on a simulated disk.
#include "tools/torture/txn/sim_txn_world.h"

namespace oncelog::torture {

SimTxnWorld::SimTxnWorld(std::uint64_t seed)
    : random_(seed), server_([clock = clock_](std::int64_t ms) { clock->advance_ms(ms); }) {}

Status SimTxnWorld::open() {
  if (sim_) hash_ = trace_hash() * 31;
  SimOptions sim;
  sim.seed = random_.next();
  sim.clock = clock_;
  sim_ = std::make_shared<SimIo>(disk_, sim);
  if (random_.percent(20)) crash_soon();  // while it recovers
  return server_.open(sim_, "data", Driver::kCaller, 1 + sim.seed % 3);
}

void SimTxnWorld::bury() {
  constexpr PowerCut kCuts[] = {PowerCut::kNoneKept, PowerCut::kPrefix, PowerCut::kSubset,
                                PowerCut::kTorn};
  if (random_.percent(30)) {
    disk_->kill(random_.next());
  } else {
    disk_->power_cut(kCuts[random_.below(4)], random_.next());
  }
  server_.abandon();
}

}  // namespace oncelog::torture
