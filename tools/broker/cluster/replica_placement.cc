// A list is rewritten for a request and when the queue is empty, and not for each move.
#include "tools/broker/cluster/replica_placement.h"

#include <algorithm>
#include <utility>

#include "tools/broker/cluster/moves_file.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/settings/directory_settings.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/disk_work.h"

namespace oncelog::tools::broker {

ReplicaPlacement::ReplicaPlacement(Loop& loop, const BrokerOptions& options,
                                   std::shared_ptr<Store> store, const ClusterMetadata& image,
                                   std::function<void(const TopicPartition&)> moved)
    : loop_(loop),
      options_(options),
      store_(std::move(store)),
      image_(image),
      moved_(std::move(moved)) {}

void ReplicaPlacement::load(std::function<void()> done) {
  const auto read = [store = store_, io = options_.io] {
    Lists lists;
    for (const std::string& data_dir : data_directories_of(*store).online)
      lists[data_dir] = load_moves(io->files(), data_dir);
    return lists;
  };
  ask(loop_, read, guard(lifetime_, [this, done = std::move(done)](const Lists& lists) {
        stored_ = lists;
        for (const auto& [data_dir, names] : lists) {
          for (const TopicPartition& name : names)
            choices_[name] = data_dir;
        }
        done();
      }));
}

std::vector<std::string> ReplicaPlacement::open_directories() const {
  const auto own = image_.broker_configs.find(std::to_string(options_.node_id));
  const bool is_dynamic =
      own != image_.broker_configs.end() && own->second.contains(kCordonedLogDirs);
  return uncordoned_directories(
      options_.data_dirs, is_dynamic ? own->second.at(kCordonedLogDirs) : options_.cordoned_dirs);
}

void ReplicaPlacement::choose(Choices choices, Stored done) {
  requests_.push_back({std::move(choices), std::move(done)});
  save();
}

void ReplicaPlacement::save() {
  must_save_again_ = is_saving_;
  if (is_saving_ || is_stopped_) return;
  is_saving_ = true;
  Choices wanted = choices_;
  for (const Request& request : requests_) {
    for (const auto& [name, data_dir] : request.choices)
      wanted[name] = data_dir;
  }
  Lists changed;
  for (const auto& [data_dir, names] : stored_)
    changed[data_dir];
  for (const auto& [name, data_dir] : wanted)
    changed[data_dir].insert(name);
  std::erase_if(changed, [this](const auto& list) { return stored_[list.first] == list.second; });
  const auto write = [io = options_.io, changed] {
    std::set<std::string> unsaved;
    for (const auto& [data_dir, names] : changed) {
      const Status saved = save_moves(io->files(), data_dir, names);
      if (saved.ok()) continue;
      log_event(Level::kWarn, "move_failed", "broker", to_string(saved.error()));
      unsaved.insert(data_dir);
      // An outdated list would bring replicas back to a disk that is full or failing.
      static_cast<void>(save_moves(io->files(), data_dir, {}));
    }
    return unsaved;
  };
  ask(loop_, write,
      guard(lifetime_, [this, changed, requests = std::exchange(requests_, {})](
                           const std::set<std::string>& unsaved) {
        for (const auto& [data_dir, names] : changed)
          stored_[data_dir] = unsaved.contains(data_dir) ? std::set<TopicPartition>() : names;
        for (const Request& request : requests)
          accept(request, unsaved);
        is_saving_ = false;
        // A refused request has removed the earlier choices of its partitions from their lists.
        if (must_save_again_ || (!unsaved.empty() && !requests.empty())) save();
      }));
}

void ReplicaPlacement::accept(const Request& request, const std::set<std::string>& unsaved) {
  std::set<TopicPartition> refused;
  for (const auto& [name, data_dir] : request.choices) {
    if (unsaved.contains(data_dir)) {
      refused.insert(name);
      continue;
    }
    choices_[name] = data_dir;
    if (store_->find_log(name).ok()) enforce(name);
  }
  request.done(refused);
}

void ReplicaPlacement::enforce(const TopicPartition& name) {
  if (choices_.contains(name) && queued_.insert(name).second) start_move();
}

void ReplicaPlacement::forget(const TopicPartition& name) {
  queued_.erase(name);
  if (choices_.erase(name) > 0 && queued_.empty()) save();
}

void ReplicaPlacement::start_move() {
  if (is_moving_ || queued_.empty() || is_stopped_) return;
  is_moving_ = true;
  const TopicPartition name = *queued_.begin();
  const std::string data_dir = choices_.at(name);
  ask_on(
      loop_, kMovePool,
      [store = store_, name, data_dir] { return store->move_log(name, data_dir); },
      guard(lifetime_, [this, name, data_dir](const Status& moved) {
        is_moving_ = false;
        if (!moved.ok())
          log_event(Level::kWarn, "move_failed", to_string(name), to_string(moved.error()));
        if (choices_.contains(name) && choices_.at(name) == data_dir) forget(name);
        moved_(name);
        start_move();
      }));
}

void ReplicaPlacement::stop() {
  is_stopped_ = true;
  lifetime_.restart();
}

}  // namespace oncelog::tools::broker
