// Chooses the calls of the event-store workload, and checks the events that are read.
#include "tools/bench/workloads/event_script.h"

#include <algorithm>
#include <cstring>

#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {
namespace {

const RecordValues& event_values() {
  static const RecordValues values(kEventBytesMax);
  return values;
}

}  // namespace

std::optional<std::string> event_work_problem(const EventStoreWork& work) {
  if (work.callers < 1 || work.streams / 2 < work.callers) {
    return "each caller needs two streams of its own, but there are " +
           std::to_string(work.callers) + " callers (--in-flight) and " +
           std::to_string(work.streams) + " streams (--logs)";
  }
  if (work.event_bytes < kEventBytesMin || work.event_bytes > kEventBytesMax) {
    return "--record-bytes " + std::to_string(work.event_bytes) + ": an event must have " +
           std::to_string(kEventBytesMin) + " to " + std::to_string(kEventBytesMax) + " bytes";
  }
  return std::nullopt;
}

std::vector<EventPhase> event_phases() {
  std::vector<EventPhase> phases{{.operation = EventOperation::kCreate, .is_sweep = true}};
  // The fill includes atomic appends, so that oncelog's reads have markers to skip.
  for (std::int64_t version = 1; version < kEventsKept; ++version) {
    phases.push_back(
        {.operation = version % 5 == 0 ? EventOperation::kAtomic : EventOperation::kAppend,
         .is_sweep = true,
         .is_measured = false});
  }
  // Reads and trims come first, while the streams' lengths do not depend on the engine's speed.
  for (const EventOperation operation : {EventOperation::kRead, EventOperation::kTrim,
                                         EventOperation::kAppend, EventOperation::kAtomic})
    phases.push_back({.operation = operation});
  return phases;
}

void fill_event(std::string& event, const StreamVersion& at) {
  const std::array<std::uint64_t, 2> head{at.stream, static_cast<std::uint64_t>(at.version)};
  static_assert(sizeof head == kEventBytesMin);
  const std::size_t position = RecordValues::start_of(at.stream) + head[1] * event.size();
  event_values().slice(position, event.size()).copy(event.data(), event.size());
  std::memcpy(event.data(), head.data(), sizeof head);
}

EventCheck::EventCheck(const StreamVersion& first, std::int64_t version_end,
                       std::int64_t event_bytes)
    : first_(first),
      version_end_(version_end),
      expected_(static_cast<std::size_t>(event_bytes), '\0') {}

void EventCheck::add(std::string_view event) {
  const std::int64_t version = first_.version + count_++;
  fill_event(expected_, {first_.stream, version});
  if (event != expected_ && !wrong_version_) wrong_version_ = version;
}

std::optional<std::string> EventCheck::problem() const {
  const std::int64_t expected_count = version_end_ - first_.version;
  if (count_ != expected_count) {
    return "stream " + std::to_string(first_.stream) + " returned " + std::to_string(count_) +
           " events instead of " + std::to_string(expected_count);
  }
  if (!wrong_version_) return std::nullopt;
  return "stream " + std::to_string(first_.stream) + " returned a wrong event for version " +
         std::to_string(*wrong_version_);
}

EventScript::EventScript(const EventStoreWork& work)
    : event_bytes_(work.event_bytes),
      streams_(static_cast<std::size_t>(work.streams)),
      random_(static_cast<std::size_t>(work.callers)) {
  event_values();  // generates them before the first measured call
}

void EventScript::begin(const EventPhase& phase) {
  phase_ = phase;
  swept_ = 0;
  // A phase's calls must not depend on the number of calls that the previous one made.
  std::mt19937 seeds(static_cast<std::uint32_t>(phase.operation));
  for (std::mt19937& random : random_)
    random.seed(seeds());
}

std::optional<EventCall> EventScript::next_of_sweep() {
  const bool is_atomic = phase_.operation == EventOperation::kAtomic;
  const std::size_t stream = swept_.fetch_add(is_atomic ? 2 : 1);
  if (stream >= streams_.size()) return std::nullopt;
  if (!is_atomic) return EventCall{phase_.operation, end_of(stream)};
  if (stream + 1 == streams_.size()) return EventCall{EventOperation::kAppend, end_of(stream)};
  return EventCall{EventOperation::kAtomic, end_of(stream), end_of(stream + 1)};
}

std::optional<EventCall> EventScript::next(std::size_t caller) {
  if (phase_.is_sweep) return next_of_sweep();
  std::mt19937& random = random_[caller];
  if (phase_.operation == EventOperation::kRead)
    return EventCall{EventOperation::kRead, end_of(random() % streams_.size())};
  // A caller writes to the streams whose number, modulo the number of callers, is its own.
  const std::size_t callers = random_.size();
  const std::size_t owned = (streams_.size() - caller + callers - 1) / callers;
  const std::size_t index = random() % owned;
  EventCall call{phase_.operation, end_of(caller + index * callers)};
  if (phase_.operation == EventOperation::kAtomic)
    call.second = end_of(caller + (index + 1 + random() % (owned - 1)) % owned * callers);
  return call;
}

void EventScript::complete(const EventCall& call) {
  if (call.operation == EventOperation::kRead) return;
  Versions& versions = streams_[call.target.stream];
  ++versions.end;
  if (call.operation == EventOperation::kAtomic) ++streams_[call.second.stream].end;
  if (call.operation == EventOperation::kTrim)
    versions.first = std::max(versions.first, versions.end - kEventsKept);
}

std::vector<EventCall> EventScript::stale_calls() const {
  const StreamVersion stale{1, streams_[1].end - 1};
  return {{EventOperation::kAppend, stale}, {EventOperation::kAtomic, end_of(0), stale}};
}

EventCheck EventScript::check_of_read(std::size_t stream) const {
  const Versions& versions = streams_[stream];
  return {
      {stream, std::max(versions.first, versions.end - kEventsRead)}, versions.end, event_bytes_};
}

EventCheck EventScript::check_of_whole(std::size_t stream) const {
  return {{stream, streams_[stream].first}, streams_[stream].end, event_bytes_};
}

}  // namespace oncelog::tools::bench
