// Changes that arrive during a write share the next one.
#include "tools/broker/cluster/member_health.h"

#include <optional>
#include <utility>

#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/data_directories.h"

namespace oncelog::tools::broker {

MemberHealth::MemberHealth(Loop& loop, const BrokerOptions& options, std::shared_ptr<Store> store,
                           const ClusterMetadata& image, std::function<void()> saved)
    : loop_(loop),
      options_(options),
      store_(std::move(store)),
      image_(image),
      saved_(std::move(saved)),
      damaged_copies_(loop, store_, options),
      timer_(loop) {}

void MemberHealth::load(std::function<void()> done) {
  const ClusterBroker* const self = image_.find_broker(options_.node_id);
  const auto read = [store = store_, io = options_.io,
                     registered = self != nullptr ? std::optional(*self) : std::nullopt] {
    return std::pair(read_stored_health(*store, io->files(), registered),
                     find_damaged_copies(*store, io->files()));
  };
  ask(loop_, read, guard(lifetime_, [this, done = std::move(done)](const auto& found) {
        stored_ = found.first;
        for (const TopicPartition& name : found.second)
          damaged_copies_.add(name);
        done();
      }));
}

void MemberHealth::assess(const LocalLogs& logs, const TopicId& incarnation,
                          std::function<void()> done) {
  const ClusterBroker* const self = image_.find_broker(options_.node_id);
  const std::int64_t clean_epoch = store_->identity().previous_broker_epoch;
  const StartupHealth health = assess_replicas(image_, options_.node_id, logs, stored_,
                                               self == nullptr || self->epoch != clean_epoch);
  table_ = health.table;
  if (!health.lacks_records) {
    const bool trusts_disk =
        options_.cluster && options_.cluster->replication.is_eligible_after_crash;
    previous_broker_epoch_ =
        trusts_disk && stored_.predecessor ? stored_.predecessor->epoch : clean_epoch;
  }
  const auto record = [store = store_, io = options_.io, stored = stored_, health, incarnation] {
    return record_startup(*store, io->files(), stored, health, incarnation);
  };
  ask(loop_, record, guard(lifetime_, [this, done = std::move(done)](const Status& recorded) {
        if (recorded.ok()) {
          table_.take_change();
          stored_.table = table_;
        } else {
          log_event(
              Level::kWarn, "startup_note", "broker",
              "the broker will not stay eligible through a crash: " + to_string(recorded.error()));
          stored_.table = {};
          save();
        }
        done();
      }));
}

void MemberHealth::set(const TopicPartition& name, ReplicaHealth health) {
  if (health == of(name)) return;
  table_.set(name, health);
  if (!timer_.is_pending()) timer_.start(0, [this] { save(); });
}

bool MemberHealth::is_saved(const TopicPartition& name) const {
  return !of(name).is_incomplete() || (stored_.table.of(name).is_incomplete() &&
                                       (!saving_ || saving_->of(name).is_incomplete()));
}

void MemberHealth::save() {
  if (saving_ || !table_.take_change()) return;
  saving_ = std::make_shared<const HealthTable>(table_);
  const auto write = [store = store_, io = options_.io, table = saving_] {
    return table->save(io->files(), data_directories_of(*store).online);
  };
  ask(loop_, write, guard(lifetime_, [this](const Status& written) {
        constexpr std::int64_t kRetryMs = 1'000;
        stored_.table = written.ok() ? *saving_ : HealthTable();
        saving_ = nullptr;
        if (!written.ok()) table_.mark_changed();
        timer_.start(written.ok() ? 0 : kRetryMs, [this] { save(); });
        if (written.ok()) saved_();
      }));
}

void MemberHealth::on_created(const TopicPartition& name, const LocalLog& local) {
  if (local.has_replaced_damaged) damaged_copies_.add(name);
  const bool is_new_copy = local.log && local.has_replaced_damaged;
  set(name, is_new_copy ? ReplicaHealth{Completeness::kIncomplete}
                        : health_after_open(name, local, of(name)));
}

void MemberHealth::stop() {
  damaged_copies_.stop();
  timer_.cancel();
  lifetime_.restart();
}

}  // namespace oncelog::tools::broker
