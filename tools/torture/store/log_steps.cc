// Steps that change the contents or options of one log.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::size_t kBatchOverheadBytes = 90;

std::size_t draw_value_bytes(const Log& log, sim::Random& random) {
  const bool is_large = log.options().segment_bytes > 16'000 && random.percent(20);
  return is_large ? 4000 + random.below(7000) : 20 + random.below(150);
}

Offset draw_offset(Offset first, Offset last, sim::Random& random) {
  const auto spread = static_cast<std::uint64_t>(std::max<Offset>(last - first, 0));
  return first + static_cast<Offset>(random.below(spread + 1));
}

/// The offset after the last record of a sealed segment, if a gap follows it. A truncation there
/// removes no byte of that segment, and makes it the active one again.
std::optional<Offset> draw_segment_end(const Log& log, sim::Random& random) {
  const Result<LogState> state = log.state();
  const Result<ObservedLog> observed = observe(log);
  if (!state.ok() || !observed.ok()) return std::nullopt;
  std::vector<Offset> ends;
  for (const SegmentInfo& segment : state->segments) {
    const auto next = std::ranges::lower_bound(observed->records, segment.base_offset, {},
                                               &ObservedRecord::offset);
    if (next != observed->records.begin() && next[-1].offset + 1 < segment.base_offset)
      ends.push_back(next[-1].offset + 1);
  }
  if (ends.empty()) return std::nullopt;
  return ends[random.below(ends.size())];
}

void acknowledge_in(NameModel& name, RecordId id, const AppendResult& result) {
  for (Incarnation& log : name.candidates)
    log.acknowledge(id, result.first_offset, result.durable);
}

/// Selects the callback form of a call, or a follower, without a random draw.
bool is_variant(const StoreWorld& world) {
  return world.known.last_id % 2 == 0;
}

/// Reads from `next` on as a follower. The model then treats the records from `first` on that it
/// saw as acknowledged, so they must keep their offsets through every reload and crash.
void follow(StoreWorld& world, std::size_t log, RecordId first, Offset& next) {
  const std::shared_ptr<Log> handle = world.session.logs[log];
  if (!world.is_running() || handle->offsets().acknowledged_end <= next) return;
  const Result<ObservedLog> seen = observe_as_follower(*handle, next);
  if (!world.attempted("Log::fetch", seen.status())) return;
  next = seen->end;
  const bool is_durable = handle->options().durability == Durability::kDurable;
  for (const ObservedRecord& record : seen->records) {
    if (record.id >= first)
      world.incarnation(log).acknowledge(record.id, record.offset, is_durable);
  }
}

/// As `follow`, for records whose offsets are known. It does no I/O, so it can run between a write
/// and its sync.
void acknowledge_shown(StoreWorld& world, std::size_t log,
                       const std::vector<ModelRecord>& records) {
  const Log& handle = *world.session.logs[log];
  const Offset end = handle.offsets().acknowledged_end;
  const bool is_durable = handle.options().durability == Durability::kDurable;
  for (const ModelRecord& record : records) {
    if (record.offset < end)
      world.incarnation(log).acknowledge(record.id, record.offset, is_durable);
  }
}

Status truncate_to(StoreWorld& world, Log& log, Offset offset, bool fully) {
  if (!is_variant(world)) return fully ? log.truncate_fully(offset) : log.truncate(offset);
  return world.await([&](const std::function<void(Status)>& done) {
    fully ? log.truncate_fully(offset, done) : log.truncate(offset, done);
  });
}

/// A log without transactions resigns first, and must then refuse a client's append.
void change_leader(StoreWorld& world, std::size_t log) {
  Log& handle = *world.session.logs[log];
  const bool resigns = log >= world.swarm.transactional_logs;
  if (resigns) {
    world.succeeded("Log::resign_leadership",
                    world.await([&](const auto& done) { handle.resign_leadership(done); }));
    const ModelRecord record{.id = world.known.last_id + 1, .value_bytes = 20};
    if (!world.is_running()) return;
    world.count_check(Invariant::kFencedWrote);
    if (handle.append(batch_of(record, {}, world.machine.clock().wall_ms())).ok())
      world.fail(Invariant::kFencedWrote, log, "a log that has resigned accepts an append");
  }
  LeaderEpoch& epoch = world.session.leader_epoch;
  epoch = std::max(epoch, handle.leader_epoch()) + 1;
  const Status assigned =
      is_variant(world)
          ? world.await([&](const auto& done) { handle.assign_leader_epoch(epoch, done); })
          : handle.assign_leader_epoch(epoch);
  if (!world.succeeded("Log::assign_leader_epoch", assigned) && resigns)
    world.session.needs_restart = true;
}

void truncate_fully(StoreWorld& world, std::size_t log, Offset offset) {
  Incarnation& model = world.incarnation(log);
  model.begin_truncation(0);
  model.allow_removal_below(kUnlimited);
  if (!world.succeeded("Log::truncate_fully",
                       truncate_to(world, *world.session.logs[log], offset, true))) {
    world.session.needs_restart = true;
    return;
  }
  model.records.clear();
  model.start_min = offset;
}

/// Returns a callback whose last of `count` calls reports to `done` whether all succeeded.
std::function<void(Status)> after_all(std::size_t count, const std::function<void(Status)>& done) {
  return [left = std::make_shared<std::size_t>(count), outcome = std::make_shared<Status>(),
          done](const Status& status) {
    if (!status.ok()) *outcome = status;
    if (--*left == 0) done(*outcome);
  };
}

/// As in a failover: all logs are truncated at once, and then all start an epoch.
void fail_over(StoreWorld& world, sim::Random& random) {
  using Call = std::function<void(std::size_t, std::function<void(Status)>)>;
  std::map<std::size_t, Offset> ends;
  LeaderEpoch& epoch = world.session.leader_epoch;
  for (std::size_t log = world.swarm.transactional_logs; log < world.swarm.logs; ++log) {
    if (world.session.logs[log] == nullptr) continue;
    const LogOffsets offsets = world.session.logs[log]->offsets();
    ends[log] = draw_offset(offsets.log_start, offsets.log_end - 1, random);
    world.trace("  " + to_string(name_of_log(log)) + " to " + std::to_string(ends[log]));
    world.incarnation(log).begin_truncation(ends[log]);
    epoch = std::max(epoch, world.session.logs[log]->leader_epoch());
  }
  ++epoch;
  const auto on_all = [&](const Call& call) {
    return world.await([&](const std::function<void(Status)>& done) {
      const auto finish_one = after_all(ends.size(), done);
      for (const auto& entry : ends)
        call(entry.first, finish_one);
    });
  };
  const Call truncate = [&](std::size_t log, const auto& done) {
    world.session.logs[log]->truncate(ends[log], done);
  };
  if (!world.succeeded("Log::truncate", on_all(truncate))) {
    world.session.needs_restart = true;
    return;
  }
  for (const auto& [log, end] : ends)
    world.incarnation(log).end_truncation(end);
  const Call assign = [&](std::size_t log, const auto& done) {
    world.session.logs[log]->assign_leader_epoch(epoch, done);
  };
  world.succeeded("Log::assign_leader_epoch", on_all(assign));
}

/// Gives every log a tail that a failover can remove.
void append_to_all(StoreWorld& world, sim::Random& random) {
  for (std::size_t log = world.swarm.transactional_logs; log < world.swarm.logs; ++log) {
    if (world.is_running() && world.session.logs[log] != nullptr) append_to(world, log, random);
  }
  world.drain();
}

void pass_idle_time(StoreWorld& world, sim::Random& random) {
  world.machine.clock().advance_ms(one_of<std::int64_t>(random, {60, 1100, 11'000}));
  for (int i = 0; i < 30 && world.is_running(); ++i) {
    world.session.backend.store->poll(1'000'000);
    world.machine.io()->executor().run_one();
  }
  world.attempted("Store::poll", {});
}

void compact_internal_log(StoreWorld& world, sim::Random& random) {
  const auto log = world.session.backend.store->find_log(
      {random.percent(50) ? "__transaction_state" : "__consumer_offsets", 0});
  if (log.ok() && world.succeeded("Log::roll", (*log)->roll().status()))
    world.succeeded("Log::compact", (*log)->compact().status());
}

void start_append(StoreWorld& world, std::size_t log, const ModelRecord& record,
                  bool restarts_on_error) {
  ++world.session.appends_in_flight;
  world.session.logs[log]->append(
      batch_of(record, {}, world.machine.clock().wall_ms()), {},
      [&world, log, id = record.id, restarts_on_error](Result<AppendResult> result) {
        if (world.session.backend.store == nullptr) return;
        --world.session.appends_in_flight;
        // The log may have been deleted since.
        if (world.succeeded("Log::append", result.status(), {ErrorCode::kNotOpen}))
          return acknowledge_in(world.known.names[log], id, *result);
        if (restarts_on_error) world.session.needs_restart = true;
      });
}

/// Groups of several logs make a round bulk, and those of the next round arrive while it is in
/// flight.
void append_in_rounds(StoreWorld& world, bool restarts_on_error, sim::Random& random) {
  for (int round = 0; round < 2 && world.is_running(); ++round) {
    for (int i = 0; i < 4; ++i) {
      const std::optional<std::size_t> log = world.pick_log(random, 0);
      if (!log) return;
      const std::size_t bytes =
          round == 0 ? 85'000 + random.below(40'000) : draw_bulk_bytes(random);
      start_append(world, *log, world.submit(*log, random, bytes), restarts_on_error);
    }
    world.session.backend.store->poll();
  }
}

}  // namespace

void append_to(StoreWorld& world, std::size_t log, sim::Random& random) {
  const std::shared_ptr<Log> handle = world.session.logs[log];
  const bool restarts_on_error = random.percent(60);
  if (world.swarm.has_bulk && random.percent(30))
    return append_in_rounds(world, restarts_on_error, random);
  std::function<void()> follower;
  if (is_variant(world)) {
    follower = [&world, log, first = world.known.last_id + 1,
                next = handle->offsets().acknowledged_end]() mutable {
      follow(world, log, first, next);
    };
  }
  for (std::uint64_t left = 1 + random.below(4); left > 0; --left) {
    const ModelRecord record = world.submit(
        log, random,
        world.swarm.has_bulk ? draw_bulk_bytes(random) : draw_value_bytes(*handle, random));
    start_append(world, log, record, restarts_on_error);
    if (random.percent(world.swarm.has_bulk ? 5 : 40)) world.drain(follower);
  }
  // A round becomes bulk with the appends of several logs.
  if (random.percent(world.swarm.has_bulk ? 25 : 75)) world.drain(follower);
}

void replicate_to(StoreWorld& world, std::size_t log, sim::Random& random) {
  world.drain();
  Log& handle = *world.session.logs[log];
  const std::size_t bytes_max = std::min<std::size_t>(
      static_cast<std::size_t>(handle.options().segment_bytes), 300 + random.below(20'000));
  const std::uint64_t gap_percent = random.percent(50) ? 40 : 0;
  std::vector<std::byte> bytes;
  std::vector<ModelRecord> records;
  for (Offset offset = handle.offsets().log_end;; ++offset) {
    const std::size_t value_bytes = 20 + random.below(bytes_max > 4000 ? 1500 : 100);
    if (bytes.size() + value_bytes + kBatchOverheadBytes > bytes_max) break;
    if (random.percent(gap_percent)) offset += draw_offset(1, 5, random);
    world.submit(log, random, value_bytes);
    world.incarnation(log).records.back().offset = offset;
    records.push_back(world.incarnation(log).records.back());
    const Buffer batch =
        batch_of(records.back(), {.base_offset = offset, .leader_epoch = handle.leader_epoch()},
                 world.machine.clock().wall_ms());
    bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
  }
  world.trace("  " + to_string(handle.name()) + ": " + std::to_string(bytes.size()) + " bytes");
  // After a fault, a pending reload could put earlier records at these offsets.
  if (!world.is_disturbed()) world.watch = [&] { acknowledge_shown(world, log, records); };
  const auto result = handle.append(Buffer(std::move(bytes)), {.origin = AppendOrigin::kReplica});
  world.watch = nullptr;
  if (!world.succeeded("Log::append", result.status())) {
    if (random.percent(60)) world.session.needs_restart = true;
    return;
  }
  for (const ModelRecord& record : records)
    world.incarnation(log).acknowledge(record.id, record.offset, result->durable);
}

void roll_log(StoreWorld& world, std::size_t log, sim::Random& /*random*/) {
  world.succeeded("Log::roll", world.session.logs[log]->roll().status());
}

void truncate_log(StoreWorld& world, std::size_t log, sim::Random& random) {
  world.drain();
  const std::size_t logs = world.swarm.logs - world.swarm.transactional_logs;
  if (logs > 1 && !world.interference && random.percent(logs > 3 ? 70 : 20)) {
    append_to_all(world, random);
    if (world.is_running()) fail_over(world, random);
    return;
  }
  const LogOffsets offsets = world.session.logs[log]->offsets();
  const bool fully = random.percent(10);
  Offset offset = fully ? draw_offset(0, offsets.log_end + 5, random)
                        : draw_offset(offsets.log_start, offsets.log_end, random);
  if (!fully && random.percent(60))
    offset = draw_segment_end(*world.session.logs[log], random).value_or(offset);
  world.trace("  " + to_string(name_of_log(log)) + " to " + std::to_string(offset));
  if (fully) return truncate_fully(world, log, offset);
  world.incarnation(log).begin_truncation(offset);
  if (world.succeeded("Log::truncate", truncate_to(world, *world.session.logs[log], offset, false)))
    return world.incarnation(log).end_truncation(offset);
  world.session.needs_restart = true;  // the truncation may still be completed later
}

void delete_records(StoreWorld& world, std::size_t log, sim::Random& random) {
  world.drain();
  Log& handle = *world.session.logs[log];
  if (random.percent(30)) roll_log(world, log, random);
  const LogOffsets offsets = handle.offsets();
  const Offset offset = draw_offset(offsets.log_start, offsets.high_watermark, random);
  world.trace("  " + to_string(handle.name()) + " below " + std::to_string(offset));
  world.incarnation(log).allow_removal_below(offset);
  if (world.succeeded("Log::delete_records", handle.delete_records(offset).status()))
    world.incarnation(log).start_min = offset;
  world.succeeded("Log::apply_retention", handle.apply_retention().status());
}

void compact_log(StoreWorld& world, std::size_t log, sim::Random& random) {
  world.drain();
  if (world.swarm.transactional_logs > 0 && random.percent(20))
    return compact_internal_log(world, random);
  if (!world.session.logs[log]->options().cleanup_compact) return;
  if (random.percent(50)) roll_log(world, log, random);
  world.incarnation(log).allow_compaction(world.known.outcomes);
  world.succeeded("Log::compact", world.session.logs[log]->compact().status());
}

void set_log_options(StoreWorld& world, std::size_t log, sim::Random& random) {
  const LogOptions options = draw_log_options(world.swarm, random);
  world.trace("  " + to_string(name_of_log(log)) +
              (options.durability == Durability::kDurable ? " durable" : " written") +
              ", unsynced_bytes_max " + std::to_string(options.unsynced_bytes_max));
  world.incarnation(log).store_settings(options, false);
  Log& handle = *world.session.logs[log];
  const bool by_name =
      handle.options().durability == options.durability && options.index_interval_bytes > 1;
  const Status changed =
      by_name ? handle.configure(stored_config(options)) : handle.set_options(options);
  if (!world.succeeded(by_name ? "Log::configure" : "Log::set_options", changed)) return;
  world.known.options[log] = options;
  world.incarnation(log).store_settings(options, !world.is_disturbed());  // not on a full disk
}

void maintain_log(StoreWorld& world, std::size_t log, sim::Random& random) {
  world.drain();
  Log& handle = *world.session.logs[log];
  const std::uint64_t choice = random.below(9);
  if (choice == 0) {
    if (world.succeeded("Log::flush", handle.flush())) world.incarnation(log).sync();
  } else if (choice == 1) {
    world.succeeded("Store::checkpoint", world.session.backend.store->checkpoint());
  } else if (choice == 2) {
    world.succeeded("Log::scrub", handle.scrub().status());
  } else if (choice == 3) {
    change_leader(world, log);
  } else if (choice == 4) {
    world.succeeded("Log::expire_producers", handle.expire_producers().status());
  } else if (choice == 5 && log >= world.swarm.transactional_logs) {
    world.succeeded("Log::set_high_watermark",
                    handle.set_high_watermark(handle.offsets().durable_end).status());
  } else {
    pass_idle_time(world, random);
  }
}

void interfere_with_copy(StoreWorld& world, std::size_t log, const std::string& target,
                         sim::Random& random, std::function<void()> afterwards) {
  world.interference = [&world, log, prefix = target + '/', seed = random.next(), done = false,
                        afterwards = std::move(afterwards)](const SimOperation& operation) mutable {
    // A move then copies on the log's executor, where the simulator cannot play another thread.
    done = done || operation.path == prefix + "oncelog.catalog";
    const bool creates_segment =
        operation.kind == SimOperationKind::kCreate && operation.path.starts_with(prefix) &&
        operation.path.find("-delete/") != std::string::npos && operation.path.ends_with(".log");
    if (!creates_segment || std::exchange(done, true)) return;
    sim::Random own(seed);
    const bool may_truncate = log >= world.swarm.transactional_logs;
    world.trace("  concurrently:");
    one_of(own, {append_to, delete_records, compact_log, may_truncate ? truncate_log : append_to,
                 may_truncate ? truncate_log : roll_log})(world, log, own);
    world.drain();
    if (afterwards) afterwards();
  };
}

}  // namespace oncelog::torture::store_level
