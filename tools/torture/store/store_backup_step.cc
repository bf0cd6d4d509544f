// Backs up the running store, and changes its logs while they are copied. The copy must match the
// model from before those changes.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

class RunningBackup {
 public:
  RunningBackup(Node& node, sim::Random& random)
      : node_(node), random_(random), backup_{"/backup-" + std::to_string(++node.known.last_id)} {}

  void run() {
    take_models();
    node_.interference = [this](const SimOperation& operation) { interfere(operation); };
    const Status copied = node_.store().back_up(backup_.path);
    node_.interference = nullptr;
    node_.drain();
    const bool succeeded = may_fail() ? node_.attempted("Store::back_up", copied)
                                      : node_.succeeded("Store::back_up", copied);
    if (succeeded) return check_backup_opens(node_, backup_, random_);
    if (!may_fail() && !node_.is_disturbed())
      node_.expect_ok(copied, Invariant::kUnexpectedError, 0, "Store::back_up");
    check_unfinished();
  }

 private:
  bool may_fail() const { return was_interrupted_ || node_.swarm.has_bucket(); }

  void take_models() {
    for (std::size_t log = 0; log < node_.swarm.logs; ++log) {
      if (node_.session.logs[log] == nullptr) continue;
      node_.allow_maintenance(log);
      backup_.logs[log] = {{copy_of(node_, node_.incarnation(log))}, false};
    }
  }

  /// The copy of a segment runs on the caller's thread, after the instant was chosen.
  void interfere(const SimOperation& operation) {
    if (!operation.path.starts_with(backup_.path + '/') || !operation.path.ends_with(".log") ||
        changes_left_ == 0 || !random_.percent(30))
      return;
    const std::optional<std::size_t> log = node_.pick_log(random_, 0, node_.swarm.logs);
    if (!log || !node_.can_use(*log)) return;
    --changes_left_;
    const Hook hook = std::exchange(node_.interference, nullptr);
    node_.world.is_overlapping = true;
    change(*log);
    node_.drain();
    node_.world.is_overlapping = false;
    node_.interference = hook;
  }

  void change(std::size_t log) {
    const std::uint64_t choice = random_.below(20);
    if (choice < 8) return append_to(node_, log, random_);
    if (choice < 12) return run_transaction(node_, random_);
    if (choice < 18) {
      roll_log(node_, log, random_);
      if (node_.can_use(log)) (choice < 15 ? compact_log : delete_records)(node_, log, random_);
      return;
    }
    was_interrupted_ = true;
    (node_.swarm.is_plain(log) && choice == 18 ? start_truncation : move_log)(node_, log, random_);
  }

  /// Only a failure of the last sync leaves a copy that opens with logs, and that one is complete.
  void check_unfinished() {
    const std::shared_ptr<SimDisk> disk = node_.machine.disk().clone();
    disk->power_cut(PowerCut::kNoneKept, random_.next());
    const auto store = Store::open({.data_dirs = {backup_.path},
                                    .io = std::make_shared<SimIo>(disk),
                                    .driver = Driver::kCaller,
                                    .background = false});
    if (store.ok() && !(*store)->logs().empty()) check_backup_opens(node_, backup_, random_);
  }

  Node& node_;
  sim::Random& random_;
  Backup backup_;
  int changes_left_ = 4;
  bool was_interrupted_ = false;
};

}  // namespace

void back_up_running_store(Node& node, sim::Random& random) {
  node.drain();
  if (node.is_running() && !node.session.needs_restart) RunningBackup(node, random).run();
}

}  // namespace oncelog::torture::store_level
