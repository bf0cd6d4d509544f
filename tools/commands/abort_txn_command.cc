// `oncelog abort-txn`: ends a transaction that nobody else will end.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

struct AbortArguments {
  std::string directory;
  std::int64_t first_offset = 0;
  bool json = false;
};

/// The producer whose open transaction begins at the offset.
Result<ProducerInfo> producer_of(const LogState& state, Offset first_offset) {
  const auto found = std::find_if(
      state.producers.begin(), state.producers.end(),
      [&](const ProducerInfo& producer) { return producer.txn_first_offset == first_offset; });
  if (found != state.producers.end()) return *found;
  if (state.open_txns.empty())
    return make_error(ErrorCode::kNotFound, "no transaction is open").with_offset(first_offset);
  return make_error(
             ErrorCode::kNotFound,
             text("no open transaction begins at this offset; the first one begins at offset {}",
                  state.open_txns.front().first_offset))
      .with_offset(first_offset);
}

struct Ended {
  ProducerInfo producer;
  CoordinatorEpoch coordinator_epoch = 0;
  AppendResult marker;
  LogOffsets offsets;
};

Result<Ended> abort_transaction(Log& log, Offset first_offset, TimestampMs now_ms) {
  Ended ended;
  ONCELOG_TRY_ASSIGN(const LogState state, log.state());
  ONCELOG_TRY_ASSIGN(ended.producer, producer_of(state, first_offset));
  // A producer that never saw a marker knows no coordinator yet.
  ended.coordinator_epoch = std::max<CoordinatorEpoch>(ended.producer.coordinator_epoch, 0);
  AppendOptions append;
  append.origin = AppendOrigin::kCoordinator;
  ONCELOG_TRY_ASSIGN(
      ended.marker,
      log.append(make_end_txn_marker({ended.producer.producer_id, ended.producer.epoch},
                                     {ControlType::kAbort, ended.coordinator_epoch}, now_ms),
                 append));
  ended.offsets = log.offsets();
  return ended;
}

void print(const AbortArguments& options, const std::string& directory, const Ended& ended) {
  if (options.json) {
    print_line("{}", to_text(Json::object({{"ok", true},
                                           {"directory", directory},
                                           {"producerId", ended.producer.producer_id},
                                           {"producerEpoch", ended.producer.epoch},
                                           {"coordinatorEpoch", ended.coordinator_epoch},
                                           {"firstOffset", options.first_offset},
                                           {"markerOffset", ended.marker.first_offset},
                                           {"lastStableOffset", ended.offsets.last_stable},
                                           {"highWatermark", ended.offsets.high_watermark}})));
    return;
  }
  print_line("ABORT at offset {}: producer {}, epoch {}, coordinator epoch {}",
             ended.marker.first_offset, ended.producer.producer_id, ended.producer.epoch,
             ended.coordinator_epoch);
  print_line("last stable offset {}, high watermark {}", ended.offsets.last_stable,
             ended.offsets.high_watermark);
}

int run(const AbortArguments& options) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const std::string directory = absolute_path(options.directory);
  const auto ended = in_store_of(
      options.directory, [&](Store& store, const TopicPartition& name) -> Result<Ended> {
        ONCELOG_TRY_ASSIGN(const auto log, store.open_log(name, {}));
        auto aborted = abort_transaction(*log, options.first_offset, (*io)->clock().wall_ms());
        if (!aborted.ok()) return Error(aborted.error()).at(directory);
        return aborted;
      });
  if (!ended.ok()) return fail(ended.error());
  print(options, directory, *ended);
  return kExitFine;
}

}  // namespace

void add_abort_txn(Cli& cli) {
  const auto options = std::make_shared<AbortArguments>();
  cli.add("abort-txn",
          "Abort a hanging transaction.\n"
          "Appends an ABORT marker for the transaction that `explain-lso` reports, so that\n"
          "read_committed consumers can continue. This modifies only the local replica. For\n"
          "a replicated partition, use kafka-transactions.sh, or abort on the replica that\n"
          "will become leader. Locks the data directory, so the broker must be stopped.",
          "oncelog abort-txn /var/lib/kafka/data/orders-0 1042")
      .path("DIR", options->directory, "partition directory")
      .required_number("FIRST-OFFSET", options->first_offset,
                       "first offset of the transaction, from `explain-lso`", 0)
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
