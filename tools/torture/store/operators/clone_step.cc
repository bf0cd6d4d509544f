// A copy of the node's disk runs with the same bucket, and does whatever could delete objects.
// The copy has no model: it only must not change the bucket, while its source keeps working.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/bucket_ownership.h"

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::int64_t kCloneBeatMs = 1000;
constexpr int kBeatsAboveWatch = 8;

BucketOwnership renew_after_interval(Machine& machine, Store& store, const std::string& writer) {
  machine.clock().advance_ms(kCloneBeatMs);
  bool is_done = false;
  store.renew_remote_heartbeat({writer, kCloneBeatMs}, [&](const Status&) { is_done = true; });
  while (!is_done)
    store.poll(1'000'000);
  return bucket_ownership(store);
}

bool renew_source(Node& node) {
  return renew_after_interval(node.machine, node.store(), "source") == BucketOwnership::kOwner;
}

bool start_as_owner(Node& node, std::size_t log, const std::string& member, sim::Random& random) {
  start_store(node, random);
  if (!node.can_use(log)) return false;
  require_bucket_ownership(node.store(), member);
  ++node.report.tally.calls["require_bucket_ownership"];
  for (int beat = 0; beat < kBeatsAboveWatch; ++beat) {
    if (renew_source(node)) return true;
  }
  node.fail(Invariant::kTieringStuck, log, "the only running node does not become the owner");
  return false;
}

class NodeClone {
 public:
  NodeClone(Node& source, std::size_t log, std::string member, std::shared_ptr<SimDisk> disk)
      : source_(source),
        number_(log),
        member_(std::move(member)),
        id_{name_of_log(log), source.handle(log).topic_id()},
        machine_(std::move(disk), source.world.now_ms(), nullptr) {}
  NodeClone(const NodeClone&) = delete;
  NodeClone& operator=(const NodeClone&) = delete;
  ~NodeClone() { machine_.disk().kill(0); }

  /// Runs for one interval. Returns whether the clone is barred.
  bool take_turn(bool restarts, sim::Random& random) {
    const Objects before = source_.world.objects();
    if (restarts || store_ == nullptr) restart(random);
    if (store_ == nullptr) return false;
    misuse_log(random);
    const BucketOwnership ownership = renew_after_interval(machine_, *store_, "clone");
    source_.expect(source_.world.objects() == before, Invariant::kBucketLoses, number_,
                   "a clone of the node has changed the bucket");
    return ownership == BucketOwnership::kBarred;
  }

 private:
  void restart(sim::Random& random) {
    if (store_ != nullptr && random.percent(50)) static_cast<void>(store_->close());
    machine_.disk().power_cut(PowerCut::kNoneKept, random.next());
    log_ = nullptr;
    store_ = nullptr;
    machine_.start_process(random.next());
    StoreOptions options{source_.known.directories.paths, machine_.io(), Driver::kCaller};
    options.background = false;
    options.reserve_bytes = 0;
    options.remote.store = source_.world.bucket;
    const Result<std::shared_ptr<Store>> store = Store::open(options);
    source_.expect_ok(store.status(), Invariant::kDoesNotOpen, number_, "opening a clone");
    if (!store.ok()) return;
    store_ = *store;
    require_bucket_ownership(*store_, member_);
    if (const auto log = store_->open_log(id_.name, IfMissing::kFail); log.ok()) log_ = *log;
  }

  void misuse_log(sim::Random& random) {
    if (log_ == nullptr) return static_cast<void>(store_->delete_remote(id_));
    const std::uint64_t choice = random.below(8);
    if (choice == 0) {
      log_ = nullptr;
      return static_cast<void>(store_->delete_log(id_.name));
    }
    LogOptions options = log_->options();
    options.remote_delete_on_disable = true;
    if (choice == 1) options.remote_storage_enable = false;
    if (choice == 2) options.retention_bytes = options.local_retention_bytes = 0;
    if (choice <= 2) static_cast<void>(log_->set_options(options));
    if (choice == 3) static_cast<void>(log_->delete_records(-1));
    static_cast<void>(log_->roll());
    static_cast<void>(log_->apply_retention());
    static_cast<void>(log_->sync_remote());
  }

  Node& source_;
  const std::size_t number_;
  const std::string member_;
  const RemoteLogId id_;
  Machine machine_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

/// Both nodes lose the bucket, or only their writes, for longer than a watch.
void share_outage(Node& node, NodeClone& clone, sim::Random& random) {
  node.world.bucket_faults = [can_read = random.percent(50)](const BucketRequest& request) {
    const bool succeeds = can_read && request.kind == BucketRequest::Kind::kGet;
    return succeeds ? BucketFault::kNone : BucketFault::kOutage;
  };
  for (std::uint64_t left = kBeatsAboveWatch + random.below(6); left > 0; --left) {
    renew_source(node);
    clone.take_turn(false, random);
  }
  node.world.bucket_faults = nullptr;
}

}  // namespace

void run_clone(Node& node, std::size_t log, sim::Random& random) {
  if (!node.known.options[log].remote_storage_enable) return;
  end_faults(node, random);
  if (!node.is_running()) return;
  close_store(node);
  const std::string member = random.percent(40) ? "member 1" : "";
  if (!start_as_owner(node, log, member, random)) return;
  expect_synced(node, log);
  const bool copies_stopped_node = random.percent(50);
  if (copies_stopped_node) close_store(node);
  std::shared_ptr<SimDisk> disk = node.machine.disk().clone();
  if (copies_stopped_node && !start_as_owner(node, log, member, random)) return;

  NodeClone clone(node, log, member, std::move(disk));
  if (random.percent(30)) share_outage(node, clone, random);
  for (int beat = 0; beat < 5 && node.can_use(log); ++beat) {
    clone.take_turn(beat < 2 && random.percent(30), random);
    node.expect(renew_source(node), Invariant::kTieringStuck, log,
                "a node has lost its bucket to a clone");
    if (random.percent(60)) continue;
    static_cast<void>(append_and_wait(node, log, random));
    roll_log(node, log, random);
    renew_source(node);  // those calls may have taken longer than the lease
    expect_synced(node, log);
  }
  if (!node.can_use(log)) return;
  stop_store(node, random);
  node.expect(clone.take_turn(true, random), Invariant::kBucketLoses, log,
              "a clone is not barred after its restart");
  start_store(node, random);
}

}  // namespace oncelog::torture::store_level
