// Runs offline commands on a copy of a crashed node's disk, and checks whether Kafka could start
// too early, also after a power loss during one of them.
#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/transaction_log.h"
#include "oncelog/transaction_recovery.h"

#include "storage/journal/journal_format.h"
#include "tools/torture/kafka/journal_guard.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::string_view kStateTopic = "__transaction_state";

Result<std::shared_ptr<Store>> open_as_tool(std::shared_ptr<SimIo> io,
                                            const std::vector<std::string>& paths) {
  return Store::open({.data_dirs = paths,
                      .io = std::move(io),
                      .driver = Driver::kCaller,
                      .background = false,
                      .recovery_threads = 1,
                      .reserve_bytes = 0,
                      .maintenance = true});
}

class OfflineCommands {
 public:
  explicit OfflineCommands(Node& node)
      : node_(node),
        paths_(node.known.directories.paths),
        random_(node.swarm.seed + node.known.last_id),
        disk_(node.machine.disk().clone()) {}

  void run() {
    if (!has_guarded_transaction_log()) return;
    const std::size_t first = random_.below(paths_.size());
    for (std::size_t i = 0; i < paths_.size(); ++i)
      run_command({paths_[(first + i) % paths_.size()]}, [](const std::shared_ptr<Store>&) {});
    if (node_.swarm.has_bucket()) return;  // the copy must not change it
    // As `scrub`, which recovers every log and ends no transaction.
    run_command(paths_, [](const std::shared_ptr<Store>& store) { store->open_logs(nullptr); });
    run_command(paths_, [this](const std::shared_ptr<Store>& store) { end_transactions(store); });
  }

 private:
  /// Otherwise Kafka could start right after the crash.
  bool has_guarded_transaction_log() const {
    SimIo io(disk_);
    const TopicPartition name{std::string(kStateTopic), 0};
    std::vector<std::string> holders = paths_;
    std::erase_if(holders, [&](const std::string& path) {
      return !io.files().stat(path + '/' + to_string(name)).ok();
    });
    return holders.size() == 1 && kafka::keeps_kafka_out(io.files(), holders);
  }

  /// Loses power at the end, and in the operations that follow a change of a guard.
  template <class Command>
  void run_command(const std::vector<std::string>& paths, const Command& command) {
    std::vector<std::shared_ptr<SimDisk>> states;
    int watched = 0;
    const auto io = std::make_shared<SimIo>(disk_);
    io->on_operation([&](const SimOperation& operation) {
      if (watched > 0) {
        --watched;
        states.push_back(disk_->clone());
      }
      if (changes_disk(operation.kind) && operation.path.contains(kJournalGuard)) watched = 2;
    });
    if (const auto store = open_as_tool(io, paths); store.ok()) {
      command(*store);
      static_cast<void>((*store)->close());
    }
    states.push_back(disk_->clone());
    disk_->kill(0);
    for (const std::shared_ptr<SimDisk>& state : states) {
      state->power_cut(PowerCut::kSubset, random_.next());
      check_kafka_may_start(state);
    }
  }

  /// As `recover` or a broker does, sometimes without one of the logs.
  void end_transactions(const std::shared_ptr<Store>& store) {
    TransactionRecovery recovery(store, true);
    const bool recovers = random_.percent(50);
    bool has_all = true;
    for (const LogSummary& summary : store->logs()) {
      if (!recovers && summary.name.topic == kStateTopic) continue;
      const auto log = random_.percent(5) ? make_error(ErrorCode::kNotOpen, "left out")
                                          : store->open_log(summary.name, IfMissing::kFail);
      if (log.ok()) recovery.inspect(**log);
      has_all = has_all && log.ok();
    }
    if (!recovers) {
      if (const auto opened = TransactionCoordinator::open(store); opened.ok())
        static_cast<void>((*opened)->close());
      return;
    }
    const Result<TransactionRecoveryReport> report = recovery.finish();
    if (!has_all || !report.ok() || !report->obstacles.empty() || !store->close().ok()) return;
    node_.expect(!kafka::keeps_kafka_out(SimIo(disk_).files(), paths_), Invariant::kDoesNotOpen, 0,
                 "Kafka cannot start after a complete recovery");
  }

  /// Kafka ends a transaction only in the partitions that its record lists.
  void check_kafka_may_start(const std::shared_ptr<SimDisk>& disk) {
    const auto io = std::make_shared<SimIo>(disk);
    node_.count_check(Invariant::kTransactionSplit);
    if (kafka::keeps_kafka_out(io->files(), paths_)) return;
    const auto store = open_as_tool(io, paths_);  // sets the obsolete copies of logs aside
    const auto stored = read_transaction_log(io->files(), paths_);
    if (!store.ok() || !stored.ok()) return;
    for (const LogSummary& summary : (*store)->logs()) {
      const auto log = PartitionInspector::open(io->files(), summary.directory);
      const Result<LogState> state = log.ok() ? log->state() : log.error();
      if (!state.ok()) continue;
      for (const ProducerInfo& open : state->producers) {
        if (open.txn_first_offset == kNoOffset || stored->find(open.producer_id) == nullptr)
          continue;
        const OpenTxnStatus status = stored->status_of(summary.name, open.producer_id, open.epoch);
        node_.expect(status != OpenTxnStatus::kHanging && status != OpenTxnStatus::kUnknown,
                     Invariant::kTransactionSplit, node_.swarm.number_of(summary.name),
                     "an offline command lets Kafka start with an unlisted transaction at offset " +
                         std::to_string(open.txn_first_offset));
      }
    }
  }

  Node& node_;
  const std::vector<std::string> paths_;
  sim::Random random_;
  const std::shared_ptr<SimDisk> disk_;
};

}  // namespace

void check_offline_commands(Node& node) {
  if (node.swarm.transactional_logs == 0 || !node.known.is_home || node.swarm.corrupts ||
      node.has_outage() || node.known.directories.retirement != Retirement::kNone)
    return;
  OfflineCommands(node).run();
}

}  // namespace oncelog::torture::store_level
