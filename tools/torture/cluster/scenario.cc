// Draws a scenario. Sizes are small, so that logs roll and fetches are split within seconds.
#include "tools/torture/cluster/scenario.h"

#include <initializer_list>

namespace oncelog::tools::broker::simulation {
namespace {

std::int32_t one_of(sim::Random& random, std::initializer_list<std::int32_t> values) {
  return values.begin()[random.below(values.size())];
}

void draw_broker_options(sim::Random& random, Scenario& scenario) {
  const bool has_two_directories = random.percent(scenario.damages_files ? 40 : 20);
  const bool uses_journal = random.percent(80) && scenario.theme != Theme::kCorruptNewEpoch;
  const std::int32_t internal_partitions = one_of(random, {1, 1, 2});
  const std::int32_t internal_segment_bytes = one_of(random, {1000, 2000, 100 << 20});
  const std::int32_t lag_ms = one_of(random, {400, 1000, 3000});
  const std::int32_t fetch_bytes = one_of(random, {600, 1 << 20, 1 << 20});
  const std::int32_t sessions = one_of(random, {0, 1, 1000, 1000, 1000});
  const std::int32_t reserve_bytes = one_of(random, {32 << 10, 256 << 10});
  const std::int32_t loops = one_of(random, {1, 2, 4});
  const std::int32_t fetchers = one_of(random, {1, 1, 3});
  const std::int32_t maintenance_ms = one_of(random, {300, 1000});
  scenario.cluster.adjust = [=, damages_files = scenario.damages_files](BrokerOptions& options) {
    options.scrub_interval_ms = kScrubIntervalMs;
    options.reserve_bytes = reserve_bytes;
    if (has_two_directories) options.data_dirs = {"/data", "/more"};
    options.commit = uses_journal ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
    options.offsets_partitions = options.transaction_partitions = internal_partitions;
    options.retention_interval_ms = options.compaction_interval_ms = maintenance_ms;
    if (!options.cluster) return;
    // Longer than any outage, because only the survey finds a last write that was corrupted.
    if (damages_files) options.cluster->replication.survey_timeout_ms = 20'000;
    options.cluster->offsets_segment_bytes = internal_segment_bytes;
    options.cluster->transaction_segment_bytes = internal_segment_bytes;
    options.cluster->replication.lag_time_max_ms = lag_ms;
    options.cluster->replication.fetch_bytes_max = fetch_bytes;
    options.cluster->replication.fetchers = fetchers;
    options.fetch_sessions_max = sessions;
    options.network_threads = loops;
  };
  scenario.description += text(
      "; {} data directories, {}, {} internal partitions with segments of {} bytes, lag limit {} "
      "ms, fetches of {} bytes, {} fetch sessions, reserve of {} bytes, {} network loops, {} "
      "fetchers",
      has_two_directories ? 2 : 1, uses_journal ? "journal" : "no journal", internal_partitions,
      internal_segment_bytes, lag_ms, fetch_bytes, sessions, reserve_bytes, loops, fetchers);
}

/// Takes no number from `random`, so that a new theme leaves the other seeds unchanged.
Theme draw_theme(const sim::Random& random) {
  const std::uint64_t percentile = sim::Random(~random.state()).below(100);
  if (percentile < 5) return Theme::kCorruptNewEpoch;
  if (percentile < 30) return Theme::kTiered;
  return percentile < 38 ? Theme::kTieringSwitched : Theme::kNone;
}

void draw_tiering(sim::Random& random, Scenario& scenario) {
  scenario.bucket = std::make_shared<SimBucket>(one_of(random, {0, 1}) == 0 ? 5 : 1000);
  RemoteOptions& remote = scenario.cluster.remote;
  remote.store = scenario.bucket;
  remote.upload_wait_ms_max = -1;
  remote.interval_ms = one_of(random, {100, 400});
  remote.block_bytes = one_of(random, {300, 1 << 20});
  remote.cache_bytes = one_of(random, {4000, 1 << 20, 1 << 20});
  const std::string limit = random.percent(50) ? "local.retention.ms" : "local.retention.bytes";
  const std::string value = std::to_string(one_of(random, {1, 500}));
  scenario.tiered_config = {{"remote.storage.enable", "true"},
                            {"segment.bytes", std::to_string(one_of(random, {1000, 2000}))},
                            {limit, value}};
  scenario.compacts_orders = scenario.compacts_orders && random.percent(30);
  scenario.loses_all_disks = scenario.theme == Theme::kTiered &&
                             scenario.cluster.older_members.empty() && random.percent(40);
  scenario.description += text("; tiered with {}={}, blocks of {} bytes, a cache of {} bytes{}",
                               limit, value, remote.block_bytes, remote.cache_bytes,
                               scenario.compacts_orders ? "" : ", also the orders");
}

}  // namespace

Scenario draw_scenario(sim::Random& random, std::optional<Theme> theme) {
  Scenario scenario;
  scenario.theme = theme.value_or(draw_theme(random));
  scenario.cluster.seed = random.next();
  scenario.cluster.brokers = one_of(random, {3, 3, 3, 4, 4, 5});
  scenario.cluster.controllers = one_of(random, {1, 3});
  ControllerOptions& controller = scenario.cluster.controller;
  controller.has_elr = random.percent(80);
  controller.min_isr = one_of(random, {1, 2, 2, 2, 2, 3});
  controller.transaction_version = random.percent(85) ? 2 : 0;
  controller.producer_id_block = one_of(random, {1, 1000});
  scenario.replicas = one_of(random, {2, 3, 3, 3});
  // A replica that is copied again is the one damaged replica that the guarantees allow.
  const bool switches = scenario.theme == Theme::kTieringSwitched;
  const bool is_tiered = switches || scenario.theme == Theme::kTiered;
  scenario.damages_files =
      (!switches && random.percent(50)) || scenario.theme == Theme::kCorruptNewEpoch;
  if (scenario.damages_files) {
    scenario.replicas = 3;
    controller.has_elr = true;
    controller.min_isr = 2;
  }
  if (!scenario.damages_files && !switches && random.percent(40)) {
    for (NodeId node = 1; node <= scenario.cluster.brokers; ++node) {
      if (random.percent(50)) scenario.cluster.older_members.push_back(node);
    }
  }
  scenario.event_partitions = one_of(random, {1, 1, 2});
  scenario.order_partitions = one_of(random, {1, 2, 2});
  const std::int32_t segment_bytes = one_of(random, {1000, 3000, 10'000, 1 << 20});
  scenario.topic_config = {{"segment.bytes", std::to_string(segment_bytes)},
                           {"index.interval.bytes", "500"}};
  scenario.compacts_orders = random.percent(60);
  for (std::int32_t left = one_of(random, {0, 1, 1, 2}); left > 0; --left) {
    const bool uses_version_2 = controller.transaction_version == 2 && random.percent(60);
    scenario.transaction_versions.push_back(uses_version_2 ? 2 : 1);
  }
  scenario.pause_ms_max = one_of(random, {60, 150, 300});
  scenario.fault_phase_ms = one_of(random, {3000, 5000, 7000});
  scenario.fault_interval_ms_max = one_of(random, {400, 900, 1600});
  scenario.description =
      text("{} brokers, {} controllers, {} replicas, min ISR {}, ELR {}, segments of {} bytes{}",
           scenario.cluster.brokers, scenario.cluster.controllers, scenario.replicas,
           controller.min_isr, controller.has_elr ? "on" : "off", segment_bytes,
           scenario.compacts_orders && !is_tiered ? ", orders compacted" : "");
  if (!scenario.cluster.older_members.empty())
    scenario.description += ", older members " + list_text(scenario.cluster.older_members);
  draw_broker_options(random, scenario);
  if (is_tiered) draw_tiering(random, scenario);
  return scenario;
}

}  // namespace oncelog::tools::broker::simulation
