// Appends single records to a log, as a client or as a follower.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

std::size_t draw_value_bytes(const Log& log, sim::Random& random) {
  const bool is_large = log.options().segment_bytes > 16'000 && random.percent(20);
  return is_large ? 4000 + random.below(7000) : 20 + random.below(150);
}

/// Selects the callback form of a call, or a follower, without a random draw.
bool is_variant(const Node& node) {
  return node.known.last_id % 2 == 0;
}

/// Reads from `next` on as a follower. The model then treats the records from `first` on that it
/// saw as acknowledged, so they must keep their offsets through every reload and crash.
void read_as_follower(Node& node, std::size_t log, RecordId first, Offset& next) {
  const std::shared_ptr<Log> handle = node.session.logs[log];
  if (!node.is_running() || handle->offsets().acknowledged_end <= next) return;
  const Result<ObservedLog> seen = observe_as_follower(*handle, next);
  if (!node.attempted("Log::fetch", seen.status())) return;
  next = seen->end;
  const bool is_durable = handle->options().durability == Durability::kDurable;
  for (const ObservedRecord& record : seen->records) {
    if (record.id >= first) node.incarnation(log).acknowledge(record.id, record.offset, is_durable);
  }
}

/// As `read_as_follower`, for records whose offsets are known. It does no I/O, so it can run
/// between a write and its sync.
void acknowledge_shown(Node& node, std::size_t log, const std::vector<ModelRecord>& records) {
  const Log& handle = *node.session.logs[log];
  const Offset end = handle.offsets().acknowledged_end;
  const bool is_durable = handle.options().durability == Durability::kDurable;
  for (const ModelRecord& record : records) {
    if (record.offset < end)
      node.incarnation(log).acknowledge(record.id, record.offset, is_durable);
  }
}

/// Groups of several logs make a round bulk, and those of the next round arrive while it is in
/// flight.
void append_in_rounds(Node& node, bool restarts_on_error, sim::Random& random) {
  for (int round = 0; round < 2 && node.is_running(); ++round) {
    for (int i = 0; i < 4; ++i) {
      const std::optional<std::size_t> log = node.pick_log(random, 0, node.swarm.logs);
      if (!log) return;
      const std::size_t bytes =
          round == 0 ? 85'000 + random.below(40'000) : draw_bulk_bytes(random);
      start_append(node, *log, node.submit(*log, random, bytes), restarts_on_error);
    }
    node.store().poll();
  }
}

}  // namespace

void append_to(Node& node, std::size_t log, sim::Random& random) {
  const std::shared_ptr<Log> handle = node.session.logs[log];
  if (!node.can_append(log)) return;
  const bool restarts_on_error = random.percent(60) || node.swarm.corrupts;
  if (node.swarm.has_bulk && random.percent(30))
    return append_in_rounds(node, restarts_on_error, random);
  std::function<void()> follower;
  if (is_variant(node)) {
    follower = [&node, log, first = node.known.last_id + 1,
                next = handle->offsets().acknowledged_end]() mutable {
      read_as_follower(node, log, first, next);
    };
  }
  for (std::uint64_t left = 1 + random.below(4); left > 0 && node.can_append(log); --left) {
    const ModelRecord record = node.submit(
        log, random,
        node.swarm.has_bulk ? draw_bulk_bytes(random) : draw_value_bytes(*handle, random));
    start_append(node, log, record, restarts_on_error);
    if (random.percent(node.swarm.has_bulk ? 5 : 40)) node.drain(follower);
  }
  // A round becomes bulk with the appends of several logs.
  if (random.percent(node.swarm.has_bulk ? 25 : 75)) node.drain(follower);
}

void replicate_to(Node& node, std::size_t log, sim::Random& random) {
  node.drain();
  if (!node.can_append(log)) return;
  Log& handle = *node.session.logs[log];
  const std::size_t bytes_max = std::min<std::size_t>(
      static_cast<std::size_t>(handle.options().segment_bytes), 300 + random.below(20'000));
  const std::uint64_t gap_percent = random.percent(50) ? 40 : 0;
  std::vector<std::byte> bytes;
  std::vector<ModelRecord> records;
  for (Offset offset = handle.offsets().log_end;; ++offset) {
    const std::size_t value_bytes = 20 + random.below(bytes_max > 4000 ? 1500 : 100);
    if (bytes.size() + value_bytes + kBatchOverheadBytes > bytes_max) break;
    if (random.percent(gap_percent)) offset += draw_offset(1, 5, random);
    node.submit(log, random, value_bytes);
    node.incarnation(log).records.back().offset = offset;
    records.push_back(node.incarnation(log).records.back());
    const Buffer batch =
        batch_of(records.back(), {.base_offset = offset, .leader_epoch = handle.leader_epoch()},
                 node.machine.clock().wall_ms());
    bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
  }
  node.trace("  " + to_string(handle.name()) + ": " + std::to_string(bytes.size()) + " bytes");
  // After a fault, a pending reload could put earlier records at these offsets.
  if (!node.is_disturbed()) node.watch = [&] { acknowledge_shown(node, log, records); };
  const auto result = handle.append(Buffer(std::move(bytes)), {.origin = AppendOrigin::kReplica});
  node.watch = nullptr;
  if (!node.succeeded("Log::append", result.status())) {
    if (random.percent(60) || node.swarm.corrupts) node.session.needs_restart = true;
    return;
  }
  for (const ModelRecord& record : records)
    node.incarnation(log).acknowledge(record.id, record.offset, result->durable);
}

/// A log without transactions resigns first, and must then refuse a client's append.
void change_leader(Node& node, std::size_t log) {
  Log& handle = *node.session.logs[log];
  const bool resigns = log >= node.swarm.transactional_logs;
  if (resigns) {
    node.succeeded("Log::resign_leadership",
                   node.await([&](const auto& done) { handle.resign_leadership(done); }));
    const ModelRecord record{.id = node.known.last_id + 1, .value_bytes = 20};
    if (!node.is_running()) return;
    node.count_check(Invariant::kFencedWrote);
    if (handle.append(batch_of(record, {}, node.machine.clock().wall_ms())).ok())
      node.fail(Invariant::kFencedWrote, log, "a log that has resigned accepts an append");
  }
  LeaderEpoch& epoch = node.session.leader_epoch;
  epoch = std::max(epoch, handle.leader_epoch()) + 1;
  const Status assigned =
      is_variant(node)
          ? node.await([&](const auto& done) { handle.assign_leader_epoch(epoch, done); })
          : handle.assign_leader_epoch(epoch);
  if (!node.succeeded("Log::assign_leader_epoch", assigned) && resigns)
    node.session.needs_restart = true;
}

void start_append(Node& node, std::size_t log, const ModelRecord& record, bool restarts_on_error) {
  const auto done = [&node, log, id = record.id,
                     restarts_on_error](const Result<AppendResult>& result) {
    // The log may have been deleted since.
    if (!node.succeeded("Log::append", result.status(), {ErrorCode::kNotOpen})) {
      node.session.needs_restart = node.session.needs_restart || restarts_on_error;
      return;
    }
    for (Incarnation& model : node.known.names[log].candidates) {
      model.acknowledge(id, result->first_offset, result->durable);
      if (const auto offset = node.session.notes[log].truncated_to) model.begin_truncation(*offset);
    }
  };
  node.handle(log).append(batch_of(record, {}, node.machine.clock().wall_ms()), {},
                          node.track<Result<AppendResult>>(done));
}

}  // namespace oncelog::torture::store_level
