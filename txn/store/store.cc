// The public store.
#include "oncelog/store.h"

#include <algorithm>
#include <utility>

#include "oncelog/log_settings.h"

#include "txn/internal/startup.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/log_prefetch.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

std::vector<LogOpener::Request> requests_with_origin(const std::vector<LogWithOrigin>& logs) {
  std::vector<LogOpener::Request> wanted;
  wanted.reserve(logs.size());
  for (const auto& [log, origin] : logs) {
    wanted.push_back({log.name, log.options, log.topic_id});
    wanted.back().data_dirs = log.data_dirs;
    wanted.back().is_new = log.is_new;
    wanted.back().origin = origin;
  }
  return wanted;
}

/// Leaves out the replicas that have lost their directories, which their broker creates again.
std::vector<OpenOutcome> open_existing(StoreCore& core, std::vector<LogOpener::Request> wanted) {
  const std::vector<TopicPartition> lost = core.lost_logs();
  std::erase_if(wanted, [&lost](const LogOpener::Request& log) {
    const auto visibility = log.options ? log.options->visibility : log.changes.visibility;
    return visibility == Visibility::kEmbedder && std::ranges::binary_search(lost, log.name);
  });
  return core.open_batch(wanted, LogOpener::Mode::kOpen);
}

}  // namespace

Store::Store(std::shared_ptr<StoreCore> core) : core_(std::move(core)) {}

Store::~Store() {
  if (Shard::in_callback()) {
    // A callback dropped the last reference, and its thread cannot wait for itself.
    core_->run_detached([core = core_] { core->shut_down(); });
  } else {
    core_->shut_down();
  }
}

Result<std::shared_ptr<Store>> Store::open(const StoreOptions& options) {
  return start_store(options, {});
}

void prefetch_data_dirs(Io& io, const std::vector<std::string>& data_dirs) {
  prefetch_all_logs(io, data_dirs);
}

Result<std::shared_ptr<Store>> start_store(const StoreOptions& options,
                                           const StartupOptions& startup) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<StoreCore> core, StoreCore::open(options, startup));
  return std::make_shared<Store>(std::move(core));
}

std::vector<TopicPartition> lost_logs_of(const Store& store) {
  return StoreCore::of(store)->lost_logs();
}

Result<std::shared_ptr<Log>> Store::open_log(const TopicPartition& name, IfMissing if_missing) {
  return core_->open_log({name}, if_missing);
}

Result<std::shared_ptr<Log>> Store::open_log(const TopicPartition& name, const LogOptions& options,
                                             IfMissing if_missing) {
  return core_->open_log({name, options}, if_missing);
}

Result<std::shared_ptr<Log>> Store::open_log_with(const TopicPartition& name,
                                                  const OpenLogOptions& options,
                                                  IfMissing if_missing) {
  return core_->open_log({.name = name, .changes = options}, if_missing);
}

Result<LogOptions> Store::stored_options(const TopicPartition& name) {
  return core_->stored_options(name);
}

std::vector<OpenOutcome> Store::open_logs(
    const std::function<LogOptions(const TopicPartition&)>& options_of) {
  std::vector<LogOpener::Request> wanted;
  for (const TopicPartition& name : core_->closed_and_lost_logs())
    wanted.push_back({name, options_of ? std::optional(options_of(name)) : std::nullopt});
  return open_existing(*core_, std::move(wanted));
}

std::vector<OpenOutcome> Store::open_logs_with(const OpenLogOptions& options) {
  std::vector<LogOpener::Request> wanted;
  for (const TopicPartition& name : core_->closed_and_lost_logs())
    wanted.push_back({.name = name, .changes = options});
  return open_existing(*core_, std::move(wanted));
}

std::vector<OpenOutcome> Store::create_logs(const std::vector<NewLog>& new_logs) {
  return core_->create_logs({new_logs});
}

std::vector<OpenOutcome> open_logs_as(Store& store, const std::vector<LogWithOrigin>& logs) {
  StoreCore& core = *StoreCore::of(store);
  const std::vector<LogOpener::Request> wanted = requests_with_origin(logs);
  if (wanted.size() != 1) return core.open_batch(wanted, LogOpener::Mode::kOpen);
  // One log is not worth a sync of the whole file system.
  return {{wanted.front().name, core.open_log(wanted.front(), IfMissing::kFail)}};
}

std::vector<OpenOutcome> create_logs_as(Store& store, const std::vector<LogWithOrigin>& logs) {
  return StoreCore::of(store)->open_batch(requests_with_origin(logs), LogOpener::Mode::kCreate);
}

void Store::create_logs_async(std::vector<NewLog> new_logs,
                              std::function<void(std::vector<OpenOutcome>)> done) {
  const std::shared_ptr<StoreCore> core = core_;  // the callback may drop this store
  core->log_calls().create_logs(std::move(new_logs), make_reply(core->shard(), std::move(done)));
}

void Store::delete_logs_async(std::vector<TopicPartition> names,
                              std::function<void(std::vector<Status>)> done) {
  const std::shared_ptr<StoreCore> core = core_;  // the callback may drop this store
  core->log_calls().delete_logs(std::move(names), make_reply(core->shard(), std::move(done)));
}

Result<std::shared_ptr<Log>> Store::find_log(const TopicPartition& name) {
  return core_->find_log(name);
}

std::vector<LogSummary> Store::logs() const {
  return core_->logs();
}

std::vector<DataDirSummary> Store::data_dirs() const {
  return core_->data_dirs();
}

StoreIdentity Store::identity() const {
  return core_->identity();
}

std::string Store::directory_id(const TopicPartition& name) const {
  return core_->directory_id(name);
}

Status Store::move_log(const TopicPartition& name, const std::string& data_dir) {
  return core_->move_log(name, data_dir);
}

Status Store::back_up(const std::string& data_dir) {
  return core_->back_up(data_dir);
}

Status Store::retire_data_dir(const std::string& path) {
  return core_->retire_data_dir(path);
}

Status Store::delete_log(const TopicPartition& name) {
  return core_->delete_logs({name}).at(0);
}

std::vector<Status> Store::delete_logs(const std::vector<TopicPartition>& names) {
  return core_->delete_logs(names);
}

std::size_t Store::poll(std::int64_t timeout_ns) {
  const std::shared_ptr<StoreCore> core = core_;  // a callback may drop this store
  return core->poll(timeout_ns);
}

int Store::native_handle() const {
  return core_->native_handle();
}

Status Store::checkpoint() {
  return core_->checkpoint();
}

const std::vector<std::string>& Store::notes() const {
  return core_->notes();
}

StoreMetrics Store::metrics() const {
  return core_->metrics();
}

Result<std::string> Store::metrics_text(const MetricsTextOptions& options) const {
  return core_->metrics_text(options);
}

std::string Store::io_description() const {
  return core_->io_description();
}

Status Store::close() {
  return core_->close(-1);
}

Status Store::close(std::int64_t broker_epoch) {
  return core_->close(broker_epoch);
}

}  // namespace oncelog
