// The clone is opened with the library, so the cluster's simulation does not advance.
#include "tools/torture/cluster/lost_future.h"

#include <memory>
#include <utility>

#include "oncelog/store.h"

namespace oncelog::tools::broker::simulation {

Result<RemoteManifest> upload_lost_future(BrokerMachine& leader, const TopicPartition& name,
                                          const LostFuture& future) {
  const auto io = std::make_shared<SimIo>(leader.disk().clone());
  StoreOptions options{.data_dirs = leader.options().data_dirs,
                       .io = io,
                       .driver = Driver::kCaller,
                       .background = false,
                       .remote = leader.options().remote};
  options.reserve_bytes = leader.options().reserve_bytes;
  options.commit = CommitStrategy::kPerLog;
  ONCELOG_TRY_ASSIGN(const auto store, Store::open(options));
  ONCELOG_TRY_ASSIGN(const auto log,
                     store->open_log_with(name, {.visibility = Visibility::kEmbedder}));
  ONCELOG_TRY(log->configure(future.settings));
  ONCELOG_TRY(log->assign_leader_epoch(future.epoch));
  for (int i = 0; i < future.batches; ++i) {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = io->clock().wall_ms(), .value = "future"});
    ONCELOG_TRY(log->append(std::move(builder).finish()).status());
  }
  ONCELOG_TRY(log->roll().status());
  ONCELOG_TRY(log->flush());
  ONCELOG_TRY(log->set_high_watermark(log->offsets().log_end).status());
  if (future.deletes_all) ONCELOG_TRY(log->delete_records(log->offsets().log_end).status());
  ONCELOG_TRY(log->sync_remote());
  if (future.begins_switch) {
    ONCELOG_TRY(log->configure({{"local.retention.bytes", "-2"},
                                {"remote.log.copy.disable", "true"},
                                {"remote.log.delete.on.disable", "true"}}));
    ONCELOG_TRY(log->sync_remote());
  }
  return *log->remote_state().manifest;
}

}  // namespace oncelog::tools::broker::simulation
