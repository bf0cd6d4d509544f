// The calls of Log that append, read and wait for records.
#include <limits>
#include <utility>

#include <oncelog/control_record.h>

#include "tests/previous/driver/calls.h"
#include "tests/previous/driver/options.h"
#include "tests/previous/driver/upgrade.h"

namespace oncelog::driver {
namespace {

/// A number, `next`, or `repeat` for that of the producer's last batch.
Sequence base_sequence_of(Step& step, const Log& log, const ProducerIdentity& producer) {
  const std::string text = step.text("batch.base_sequence", "0");
  if (producer.id == kNoProducerId) return kNoSequence;
  if (text != "next" && text != "repeat") return static_cast<Sequence>(parse_integer(text));
  const Result<LogState> state = log.state();
  if (!state.ok()) return 0;
  for (const ProducerInfo& known : state->producers) {
    if (ProducerIdentity{known.producer_id, known.epoch} != producer || known.batches.empty())
      continue;
    const ProducerInfo::Batch& last = known.batches.back();
    if (text == "repeat") return last.first_sequence;
    return last.last_sequence == std::numeric_limits<Sequence>::max() ? 0 : last.last_sequence + 1;
  }
  return 0;
}

RecordBatchOptions batch_options_of(Process& process, Step& step, AppendOrigin origin) {
  const auto log = process.log(step);
  auto batch = options_of(step, RecordBatchOptions{.producer = {.epoch = 0}});
  if (batch.producer.id == kNoProducerId) {
    batch.producer = {};
    batch.transactional = false;
  }
  batch.base_sequence = base_sequence_of(step, *log, batch.producer);
  batch.log_append_time = process.time(step, "batch.log_append_time", process.machine.now());
  step.read("batch.base_offset", batch.base_offset);
  if (origin == AppendOrigin::kReplica) batch.base_offset += log->offsets().log_end;
  return batch;
}

void append_batch(Process& process, Step& step) {
  const auto log = process.log(step);
  auto options = options_of<AppendOptions>(step);
  const RecordBatchOptions batch = batch_options_of(process, step, options.origin);
  if (step.flag("guard")) {
    const auto guard = log->start_verification(batch.producer.id, batch.producer.epoch,
                                               batch.base_sequence, options.transaction_version);
    process.out.add("guard", guard.status());
    if (guard.ok()) options.guard = *guard;
  }
  const StepRecord record(process, step, process.machine.now());
  RecordBatchBuilder builder(batch);
  for (int left = step.get("count", 1); left > 0; --left)
    builder.add(record.input());
  process.either_form(step, [&](auto... done) {
    return log->append(std::move(builder).finish(), options, done...);
  });
}

ProducerIdentity identity_of(Step& step) {
  return {step.get<ProducerId>("id", 7000), step.get<ProducerEpoch>("epoch")};
}

void append_marker(Process& process, Step& step) {
  const EndTxnMarker marker{step.get("type", ControlType::kCommit),
                            step.get("coordinator_epoch", 0)};
  process.out.result(process.log(step)->append(
      make_end_txn_marker(identity_of(step), marker, process.machine.now()),
      options_of(step, AppendOptions{.origin = AppendOrigin::kCoordinator})));
}

FetchRequest request_of(Process& process, Step& step) {
  FetchRequest request = options_of(step, default_fetch_request());
  request.offset = process.offset(step, step.partition());
  return request;
}

Isolation isolation_of(Step& step) {
  return step.get("isolation", Isolation::kReadUncommitted);
}

}  // namespace

void add_record_calls(Calls& calls) {
  calls["Log.append"] = append_batch;
  calls["append_marker"] = append_marker;
  calls["Log.note_refusal"] = [](Process& process, Step& step) {
    process.log(step)->note_refusal(identity_of(step), step.get("sequence", 0));
  };
  calls["Log.start_verification"] = [](Process& process, Step& step) {
    const ProducerIdentity producer = identity_of(step);
    const auto guard = process.log(step)->start_verification(
        producer.id, producer.epoch, step.get("sequence", 0), step.get("transaction_version", 1));
    process.out.result(guard.status());
    if (guard.ok()) process.out.add("needs_guard", *guard != 0);
  };
  calls["Log.fetch"] = [](Process& process, Step& step) {
    FetchBuffer buffer;
    process.out.result(process.log(step)->fetch(request_of(process, step), buffer));
  };
  calls["Log.try_fetch"] = [](Process& process, Step& step) {
    FetchBuffer buffer;
    const FetchRequest request = request_of(process, step);
    const auto page = process.log(step)->try_fetch(request, buffer);
    process.out.result(page ? *page : process.log(step)->fetch(request, buffer));
  };
  calls["Log.fetch_async"] = [](Process& process, Step& step) {
    FetchBuffer buffer;
    process.out.result(process.await<Result<FetchPage>>([&](const auto& done) {
      const auto page = process.log(step)->fetch_async(request_of(process, step), buffer, done);
      if (page) done(*page);
    }));
  };
  calls["Log.offset_for_timestamp"] = [](Process& process, Step& step) {
    const TimestampMs timestamp =
        process.time(step, "timestamp_ms", step.get("constant", kLatestTimestamp));
    process.out.result(process.log(step)->offset_for_timestamp(timestamp, isolation_of(step)));
  };
  calls["Log.wait"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->wait(process.offset(step, step.partition()),
                                               isolation_of(step), step.get("timeout_ms", 0)));
  };
  calls["Log.when"] = [](Process& process, Step& step) {
    const std::string name = instance("ready", step.partition());
    const WaitId id = process.log(step)->when(
        process.offset(step, step.partition()), isolation_of(step), step.get("timeout_ms", -1),
        [&process, name](const Result<WaitOutcome>& end) { process.out.add(name, end); });
    if (step.flag("cancel")) process.log(step)->cancel_wait(id);
  };
  calls["Log.when_replicated"] = [](Process& process, Step& step) {
    process.out.result(process.await<Result<WaitOutcome>>([&](const auto& done) {
      process.log(step)->when_replicated(process.offset(step, step.partition()),
                                         step.get("epoch", 0), step.get("timeout_ms", 0), done);
    }));
  };
  calls["Log.cancel_waits"] = [](Process& process, Step& step) {
    process.log(step)->cancel_waits();
  };
}

}  // namespace oncelog::driver
