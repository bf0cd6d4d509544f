// Rolls, retention, compaction, scrubs, uploads and changes of options.
#include <algorithm>

#include "oncelog/log_settings.h"

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {

void roll_log(Node& node, std::size_t log, sim::Random& /*random*/) {
  if (node.can_use(log)) node.succeeded("Log::roll", node.handle(log).roll().status());
}

void start_deletion(Node& node, std::size_t log, sim::Random& random) {
  const Operation operation(node, log, "retention");
  const LogOffsets offsets = operation.log().offsets();
  Offset offset = draw_offset(offsets.log_start, offsets.high_watermark, random);
  if (node.swarm.corrupts) offset = (offset + offsets.log_start) / 2;
  if (node.swarm.is_tiered(log) && random.percent(25)) offset = offsets.high_watermark;
  node.trace("  below " + std::to_string(offset));
  node.incarnation(log).allow_removal_below(offset);
  operation.log().delete_records(
      offset, node.track<Result<Offset>>([&node, log, offset](const Result<Offset>& start) {
        if (node.session.notes[log].truncated_to) {
          node.succeeded("Log::delete_records", start.status(), {ErrorCode::kOffsetOutOfRange});
        } else if (node.succeeded("Log::delete_records", start.status())) {
          node.incarnation(log).start_min = offset;
        }
      }));
}

void apply_retention(Node& node, std::size_t log, sim::Random& /*random*/) {
  if (node.can_use(log))
    node.succeeded("Log::apply_retention", node.handle(log).apply_retention().status());
}

void delete_records(Node& node, std::size_t log, sim::Random& random) {
  if (!node.world.is_overlapping && random.percent(30)) roll_log(node, log, random);
  start_deletion(node, log, random);
  if (!node.world.is_overlapping || random.percent(50)) node.drain();
  apply_retention(node, log, random);
}

void compact_log(Node& node, std::size_t log, sim::Random& random) {
  if (!node.handle(log).options().cleanup_compact) return;
  const Operation operation(node, log, "compaction");
  if (!node.world.is_overlapping && random.percent(50)) roll_log(node, log, random);
  node.incarnation(log).allow_compaction(node.known.outcomes);
  // Every record of an internal topic is valid here, so such a pass must keep them all.
  const bool drops_undecodable = node.swarm.is_internal(log) && node.known.last_id % 3 == 0;
  const Result<CompactionResult> pass =
      operation.log().compact({.drop_undecodable = drops_undecodable});
  if (!operation.succeeded("Log::compact", pass.status())) return;
  if (!pass->skipped.empty() && node.session.notes[log].may_alarm)
    expect_reported(node, log, "compact");
  for (const FileFault& fault : operation.lasting_faults()) {
    if (pass->segments_read > 0 && fault.offset < pass->cleaned_to)
      expect_reported(node, log, "compact");
  }
}

void scrub_log(Node& node, std::size_t log, sim::Random& /*random*/) {
  const Operation operation(node, log, "scrub");
  const auto on_read = [&node](std::int64_t) {
    if (const Hook hook = node.interference) hook({.index = kBetweenTransfers, .path = {}});
    return true;
  };
  const Result<ScrubReport> report = operation.log().scrub({.on_read = on_read});
  if (operation.succeeded("Log::scrub", report.status()))
    check_scrub(node, log, operation.lasting_faults(), *report);
}

void upload_log(Node& node, std::size_t log, sim::Random& random) {
  const Operation operation(node, log, "upload");
  operation.succeeded("Log::sync_remote", operation.log().sync_remote());
  if (random.percent(70)) apply_retention(node, log, random);
}

void start_options(Node& node, std::size_t log, const LogOptions& options) {
  node.trace("  " + to_string(name_of_log(log)) +
             (options.durability == Durability::kDurable ? " durable" : " written") +
             ", unsynced_bytes_max " + std::to_string(options.unsynced_bytes_max));
  node.incarnation(log).store_settings(options, false);
  Log& handle = node.handle(log);
  const bool by_name = !node.world.is_overlapping && !node.swarm.is_tiered(log) &&
                       handle.options().durability == options.durability &&
                       options.index_interval_bytes > 1;
  const bool as_broker = !by_name && node.swarm.seed % 3 == 0;
  const char* const by_value = as_broker ? "set_log_settings" : "Log::set_options";
  const char* const call = by_name ? "Log::configure" : by_value;
  const auto done = node.track([&node, log, options, call](const Status& status) {
    if (!node.succeeded(call, status)) return;
    node.known.options[log] = options;
    // They are not stored on a full disk, and another change may follow.
    node.incarnation(log).store_settings(options,
                                         !node.is_disturbed() && !node.world.is_overlapping);
  });
  if (as_broker) return set_log_settings(handle, {options, origin_of_broker(options)}, done);
  by_name ? handle.configure(stored_config(options), done) : handle.set_options(options, done);
}

void start_new_options(Node& node, std::size_t log, sim::Random& random) {
  LogOptions options = draw_log_options(node.swarm, log, random);
  const LogOptions& old = node.known.options[log];
  if (node.swarm.maintains || node.world.is_overlapping)
    options.cleanup_compact = old.cleanup_compact;
  options.remote_storage_enable = old.remote_storage_enable;
  options.remote_delete_on_disable = old.remote_delete_on_disable;
  start_options(node, log, options);
}

void set_log_options(Node& node, std::size_t log, sim::Random& random) {
  start_new_options(node, log, random);
  node.drain();
}

void idle(Node& node, sim::Random& random) {
  node.drain();
  node.machine.clock().advance_ms(
      one_of<std::int64_t>(random, {60, 1100, node.swarm.replicas > 0 ? 25'000 : 11'000}));
  for (std::uint64_t left = random.below(60); left > 0 && node.is_running(); --left)
    node.store().poll(10'000'000);
  node.attempted("Store::poll", {});
}

void maintain_log(Node& node, std::size_t log, sim::Random& random) {
  node.drain();
  Log& handle = node.handle(log);
  const std::uint64_t choice = random.below(8);
  if (choice == 0) {
    if (node.succeeded("Log::flush", handle.flush())) node.incarnation(log).sync();
  } else if (choice == 1) {
    node.succeeded("Store::checkpoint", node.store().checkpoint());
  } else if (choice == 2) {
    change_leader(node, log);
  } else if (choice == 3) {
    node.succeeded("Log::expire_producers", handle.expire_producers().status());
  } else if (choice == 4 && node.swarm.is_plain(log)) {
    node.succeeded("Log::set_high_watermark",
                   handle.set_high_watermark(handle.offsets().durable_end).status());
  } else {
    idle(node, random);
  }
}

}  // namespace oncelog::torture::store_level
