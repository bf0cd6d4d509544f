// Appends records, tombstones and transactions to the logs that have a model.
#include <cerrno>
#include <string>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/torture/corruption/steps.h"

namespace oncelog::torture::corruption {
namespace {

constexpr ProducerId kProducers = 2;

bool can_append(const World& world, std::size_t log) {
  return world.is_running() && !world.session.needs_restart &&
         !world.session.logs[log].truncated_to;
}

ProducerEpoch next_epoch(World& world) {
  return static_cast<ProducerEpoch>(++world.known.last_number);
}

void on_response(World& world, std::size_t log, const Result<AppendResult>& result) {
  LogModel& model = *world.known.logs[log].model;
  if (!world.succeeded(log, "append", result.status())) {
    world.session.needs_restart = true;
    return;
  }
  world.expect(result->last_offset + 1 == model.end(), Invariant::kHole, log,
               "an append ends at offset " + std::to_string(result->last_offset) + ", not " +
                   std::to_string(model.end() - 1));
  model.acknowledge();
}

/// Half of the keys are unique, so that every segment has records that compaction must keep.
void append_records(World& world, std::size_t log, ProducerId producer, sim::Random& random) {
  OpenLog& open = world.session.logs[log];
  const std::uint64_t count = 1 + random.below(3);
  RecordBatchOptions options;
  VerificationToken guard = 0;
  if (producer != kNoProducerId) {
    if (!open.transactions.contains(producer)) open.transactions[producer] = {next_epoch(world)};
    OpenTransaction& transaction = open.transactions[producer];
    options = {{producer, transaction.epoch}, transaction.next_sequence, true};
    const Result<VerificationToken> started =
        open.handle->start_verification(producer, transaction.epoch, transaction.next_sequence);
    if (!started.ok()) return on_response(world, log, started.error());
    guard = *started;
    transaction.next_sequence += static_cast<Sequence>(count);
  }
  RecordBatchBuilder builder(options);
  std::vector<Entry> batch(count, {.producer = producer, .leader_epoch = open.leader_epoch});
  for (Entry& entry : batch) {
    const std::string number = std::to_string(++world.known.last_number);
    const bool is_unique = random.percent(40);
    entry.key = is_unique ? 'u' + number : 'k' + std::to_string(random.below(6));
    if (is_unique || random.percent(75)) entry.value = number + std::string(random.below(40), 'v');
    builder.add({world.machine.clock().wall_ms(), entry.key, entry.value});
  }
  world.known.logs[log].model->submit(std::move(batch));
  on_response(world, log, open.handle->append(std::move(builder).finish(), {.guard = guard}));
}

/// A marker has a new epoch, so it ends the transaction whatever a truncation has left of it.
Buffer submit_marker(World& world, std::size_t log, ProducerId producer, bool commits) {
  OpenLog& open = world.session.logs[log];
  open.transactions.erase(producer);
  world.known.logs[log].model->submit(
      {{commits ? Entry::Kind::kCommit : Entry::Kind::kAbort, producer, open.leader_epoch}});
  return make_end_txn_marker({producer, next_epoch(world)},
                             {commits ? ControlType::kCommit : ControlType::kAbort, 0},
                             world.machine.clock().wall_ms());
}

void append_marker(World& world, std::size_t log, ProducerId producer, bool commits) {
  Buffer marker = submit_marker(world, log, producer, commits);
  on_response(world, log,
              world.handle(log).append(std::move(marker), {.origin = AppendOrigin::kCoordinator}));
}

void start_leader_epoch(World& world, std::size_t log) {
  OpenLog& open = world.session.logs[log];
  open.leader_epoch = ++world.known.last_number;
  const Status assigned = open.handle->assign_leader_epoch(open.leader_epoch);
  if (!world.succeeded(log, "assign_leader_epoch", assigned)) world.session.needs_restart = true;
}

}  // namespace

void append_batches(World& world, std::size_t log, sim::Random& random) {
  if (random.percent(10) && can_append(world, log)) start_leader_epoch(world, log);
  for (std::uint64_t left = 2 + random.below(8); left > 0 && can_append(world, log); --left) {
    const auto producer = static_cast<ProducerId>(random.below(kProducers + 1)) - 1;
    if (world.session.logs[log].transactions.contains(producer) && random.percent(70)) {
      append_marker(world, log, producer, random.percent(55));
    } else {
      append_records(world, log, producer, random);
    }
  }
}

void resume_writes(World& world, std::size_t log) {
  if (can_append(world, log)) start_leader_epoch(world, log);
  for (ProducerId producer = 0; producer < kProducers && can_append(world, log); ++producer)
    append_marker(world, log, producer, false);
}

void append_marker_over_quota(World& world, std::size_t log) {
  world.poll_until([] { return false; }, 1500);  // the reserve is written
  if (!can_append(world, log)) return;
  Log& handle = world.handle(log);
  world.machine.inject({.file = handle.directory() + "/*", .times = -1, .sys_errno = ENOSPC},
                       FaultKind::kDiskFull);
  // Slow writes give the store the time to refill its reserve.
  world.interference = [&world](const SimOperation& operation) {
    if (operation.path.ends_with(".log")) world.machine.clock().advance_ms(70);
  };
  ++world.session.calls_in_flight;
  handle.append(
      submit_marker(world, log, 0, false), {.origin = AppendOrigin::kCoordinator},
      [&world, log](const Result<AppendResult>& result) {
        --world.session.calls_in_flight;
        on_response(world, log, result);
        if (result.ok() || !world.is_running()) return;
        if (result.error().code == ErrorCode::kDamaged && !world.present_faults(log).empty())
          return expect_reported(world, log, "the reload after a full disk");
        world.expect(result.error().code == ErrorCode::kDiskFull, Invariant::kFullDiskWrong, log,
                     "a marker fails with " + to_string(result.error()));
      });
  world.await_calls();
  world.interference = nullptr;
}

}  // namespace oncelog::torture::corruption
