// The order, shares and pauses of background requests.
#include "storage/scheduler/io_admission.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

struct ClassRules {
  std::string_view name;
  std::int64_t share = 1;
  bool pauses = true;  // false if commits or clients would soon wait for it
};
constexpr std::array<ClassRules, kIoClassesMax> kClassRules{{{"tails", 4, false},
                                                             {"reads", 2, false},
                                                             {"checkpoints", 2, false},
                                                             {"journal", 4},
                                                             {"creation", 2, false},
                                                             {"reserve"},
                                                             {"compaction"},
                                                             {"scrub"},
                                                             {"copy"},
                                                             {"repair"},
                                                             {"removal"},
                                                             {"upload"}}};

/// A pause is at most this many times as long as its request took.
constexpr std::int64_t kPauseFactorMax = 5;

std::size_t index_of(IoClass kind) {
  return static_cast<std::size_t>(kind);
}

}  // namespace

std::string_view to_string(IoClass kind) noexcept {
  return index_of(kind) < kClassRules.size() ? kClassRules.at(index_of(kind)).name : "";
}

IoAdmission::Ticket IoAdmission::add(IoClass kind, std::int64_t bytes, std::int64_t now_ns,
                                     int depth) {
  return requests_.insert(requests_.end(), {kind, bytes + window_.request_bytes(), now_ns, depth});
}

/// An idle class saves up no credit.
std::int64_t IoAdmission::turn_of(IoClass kind) const {
  return std::max(classes_.at(index_of(kind)).turn, turn_);
}

const IoAdmission::Request* IoAdmission::next_in_turn(std::int64_t now_ns) const {
  const Request* next = nullptr;
  for (const Request& request : requests_) {
    if (request.is_started || classes_.at(index_of(request.kind)).paused_until_ns > now_ns)
      continue;
    if (next == nullptr || turn_of(request.kind) < turn_of(next->kind)) next = &request;
  }
  return next;
}

std::int64_t IoAdmission::weight_in_flight(std::int64_t now_ns) const {
  const std::int64_t lease_ns = std::max(kLeaseNs, 4 * commits_.baseline_ns());
  std::int64_t weight = 0;
  for (const Request& request : requests_) {
    if (request.is_started && now_ns - request.since_ns < lease_ns) weight += request.weight;
  }
  return weight;
}

int IoAdmission::depth_max() const {
  int depth = 1;
  for (const Request& request : requests_)
    depth = std::max(depth, request.depth);
  return depth;
}

bool IoAdmission::try_start(Ticket ticket, std::int64_t now_ns) {
  ONCELOG_ASSERT(!ticket->is_started);
  window_.update(now_ns);
  const int depth = depth_max();
  // A probe waits for commits, so it must not hold back the requests that they wait for.
  if (window_.is_probing() && depth == 1) {
    changed_ns_ = now_ns;
    return false;
  }
  const std::int64_t in_flight = weight_in_flight(now_ns);
  const bool fits = in_flight + ticket->weight <= window_.bytes();
  const bool is_largest = window_.piece_bytes() < window_.piece_bytes_max() &&
                          ticket->weight >= window_.piece_bytes() / 2 + window_.request_bytes();
  if (!fits || is_largest) window_.on_limited();
  if (in_flight > 0 && !fits && std::ranges::count_if(requests_, &Request::is_started) >= depth)
    return false;
  if (classes_.at(index_of(ticket->kind)).paused_until_ns > now_ns) return false;
  const bool is_device_unused =
      in_flight == 0 && now_ns - std::max(changed_ns_, ticket->since_ns) >= kAbsenceNs;
  if (next_in_turn(now_ns) != &*ticket && !is_device_unused) return false;

  changed_ns_ = now_ns;
  const std::size_t kind = index_of(ticket->kind);
  turn_ = turn_of(ticket->kind);
  classes_.at(kind).turn = turn_ + ticket->weight / kClassRules.at(kind).share;
  counts_.at(kind).wait_ns += static_cast<std::uint64_t>(now_ns - ticket->since_ns);
  ticket->since_ns = now_ns;
  ticket->is_started = true;
  commits_.on_background_begun();
  return true;
}

std::int64_t IoAdmission::retry_ns(Ticket ticket, std::int64_t now_ns) const {
  constexpr std::int64_t kProbePollNs = 500'000;  // commits do not notify anyone
  if (window_.is_probing()) return kProbePollNs;
  const std::int64_t pause_ns = classes_.at(index_of(ticket->kind)).paused_until_ns - now_ns;
  if (pause_ns > 0) return pause_ns;
  return weight_in_flight(now_ns) == 0 ? kAbsenceNs : kLeaseNs / 4;
}

void IoAdmission::finish(Ticket ticket, std::int64_t bytes, std::int64_t now_ns) {
  ONCELOG_ASSERT(ticket->is_started);
  const Request request = *ticket;
  requests_.erase(ticket);
  changed_ns_ = now_ns;
  const std::size_t kind = index_of(request.kind);
  counts_.at(kind).bytes += static_cast<std::uint64_t>(bytes);
  ++counts_.at(kind).requests;
  if (request.kind != IoClass::kRemoval) {  // which transfers nothing
    meter_.on_busy(request.since_ns, now_ns);
    meter_.on_transfer(bytes);
  }
  if (std::ranges::none_of(requests_, &Request::is_started)) commits_.on_background_ended(now_ns);
  // A journal's growth delays the commit after it, which the window does not observe.
  const std::int64_t window =
      request.kind == IoClass::kJournal ? window_.bytes_min() : window_.bytes();
  if (!kClassRules.at(kind).pauses || !window_.has_commits() || request.weight <= window) return;
  const std::int64_t took_ns = std::min(now_ns - request.since_ns, kLeaseNs);
  const std::int64_t pause_ns = took_ns * (request.weight - window) / window;
  classes_.at(kind).paused_until_ns =
      now_ns + std::min({pause_ns, kPauseFactorMax * took_ns, kLeaseNs});
}

}  // namespace oncelog
