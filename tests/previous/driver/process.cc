// Finds a step's objects, and drives the store.
#include "tests/previous/driver/process.h"

#include <algorithm>

namespace oncelog::driver {

Store& Process::store() const {
  if (!backend.store) throw Skipped();
  return *backend.store;
}

OffsetStore& Process::offsets() const {
  if (!backend.offsets) throw Skipped();
  return *backend.offsets;
}

std::shared_ptr<Log> Process::log(Step& step) const {
  const auto found = store().find_log(step.partition());
  if (!found.ok()) throw Skipped();
  return *found;
}

Producer& Process::producer(Step& step) const {
  const auto found = producers.find(step.get("producer", 0));
  if (found == producers.end()) throw Skipped();
  return *found->second.producer;
}

Reader& Process::reader(Step& step) {
  const auto found = readers.find(step.get("consumer", 0));
  if (found == readers.end()) throw Skipped();
  return found->second;
}

std::vector<std::shared_ptr<Log>> Process::logs() const {
  std::vector<std::shared_ptr<Log>> open;
  for (const LogSummary& summary : store().logs()) {
    if (summary.name.topic.starts_with("__")) continue;
    if (const auto found = store().find_log(summary.name); found.ok()) open.push_back(*found);
  }
  return open;
}

Offset Process::offset(Step& step, const TopicPartition& partition) const {
  const auto found = store().find_log(partition);
  const LogOffsets bounds = found.ok() ? (*found)->offsets() : LogOffsets();
  std::map<std::string, Offset> bases{
      {"start", bounds.log_start}, {"end", bounds.acknowledged_end}, {"returned", 0}};
  if (readers.contains(0) && readers.at(0).returned_end.contains(partition))
    bases["returned"] = readers.at(0).returned_end.at(partition);
  const std::string text = step.text("offset", "0");
  for (const auto& [name, base] : bases) {
    if (text == name) return base;
    if (text.starts_with(name))
      return std::max<Offset>(0, base + parse_integer(text.substr(name.size())));
  }
  return parse_integer(text);
}

TimestampMs Process::time(Step& step, const std::string& name, TimestampMs otherwise) const {
  const auto distance = step.get<std::optional<std::int64_t>>(name);
  return distance ? machine.now() + *distance : otherwise;
}

void Process::drain() const {
  if (!backend.store) return;
  // The simulator may hold completions back from a poll that does not wait.
  for (int idle_polls = 0; idle_polls < 3;)
    idle_polls = backend.store->poll(1) == 0 ? idle_polls + 1 : 0;
}

void Process::settle() const {
  if (!backend.store) return;
  drain();
  for (const LogSummary& summary : store().logs()) {
    const auto found = store().find_log(summary.name);
    if (!found.ok()) continue;
    const LogOffsets ends = (*found)->offsets();
    // The coordinator defers records that no offset shows. Without one, a restart repeats markers.
    const bool may_defer =
        summary.name.topic == "__transaction_state" && ends.log_end > 0 && !machine.is_full();
    if (!may_defer && ends.durable_end >= std::max(ends.log_end, ends.unsynced_end)) continue;
    static_cast<void>((*found)->flush());  // later steps observe a log that has failed
    drain();
  }
}

void Process::finish_background_work() const {
  // Some work waits for a number of idle ticks, which one long step of the clock would not give.
  constexpr int kTicks = 80;
  constexpr std::int64_t kTickMs = 53;
  if (!backend.store) return;
  for (int tick = 0; tick < kTicks; ++tick) {
    machine.advance_timers(kTickMs);
    if (backend.store->poll(1) > 0) drain();
  }
  settle();
}

void Process::kill() {
  machine.kill_process();
  tables.clear();
  producers.clear();
  readers.clear();
  backend = {};
  machine.set_full(false);
  out.take();  // a killed process runs no callbacks
}

}  // namespace oncelog::driver
