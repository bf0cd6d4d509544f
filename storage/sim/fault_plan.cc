// Validates fault rules and matches them against operations.
#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "oncelog/fault_io.h"

#include "storage/base/assert.h"
#include "storage/sim/glob.h"
#include "storage/sim/random.h"

namespace oncelog {
namespace {

constexpr std::array<std::string_view, 17> kPointNames{
    "write", "fsync", "read",     "create", "rename", "truncate", "unlink", "fsync_dir", "open",
    "list",  "stat",  "allocate", "link",   "lock",   "close",    "change", "any"};
static_assert(static_cast<std::size_t>(FaultPoint::kAny) + 1 == kPointNames.size());

struct ErrnoName {
  std::string_view name;
  int sys_errno;
};
constexpr std::array<ErrnoName, 6> kErrnoNames{{{"EIO", EIO},
                                                {"ENOSPC", ENOSPC},
                                                {"EROFS", EROFS},
                                                {"EINTR", EINTR},
                                                {"EAGAIN", EAGAIN},
                                                {"ECANCELED", ECANCELED}}};

bool changes_the_disk(FaultPoint point) {
  constexpr std::array kNonMutating{FaultPoint::kRead, FaultPoint::kOpen, FaultPoint::kList,
                                    FaultPoint::kStat, FaultPoint::kLock, FaultPoint::kClose};
  return std::find(kNonMutating.begin(), kNonMutating.end(), point) == kNonMutating.end();
}

bool covers(FaultPoint on, FaultPoint point) {
  if (on == FaultPoint::kAny || on == point) return true;
  return on == FaultPoint::kChange && changes_the_disk(point);
}

bool is_on(const FaultRule& rule, std::initializer_list<FaultPoint> points) {
  return std::find(points.begin(), points.end(), rule.on) != points.end();
}

/// Returns the reason why a rule is invalid, or null if it is valid.
const char* invalid_reason(const FaultRule& rule) {
  if (rule.nth < 1) return "a fault's nth must be at least 1";
  if (rule.times < -1 || rule.times == 0) return "a fault's times must be positive or -1";
  if (rule.one_in < 1) return "a fault's one_in must be at least 1";
  if (rule.sys_errno <= 0) return "a fault's errno must be positive";
  if (rule.delay_ms < 0) return "a fault's delay must not be negative";
  const int effects = int{rule.read_only} + int{rule.short_bytes >= 0} + int{rule.lie} +
                      int{rule.misdirect} + int{rule.flip_bit} + int{rule.delay_ms > 0} +
                      int{rule.clock_step_ms != 0};
  if (effects > 1) return "a fault must have at most one effect";
  if (rule.lie && !is_on(rule, {FaultPoint::kWrite, FaultPoint::kFsync, FaultPoint::kFsyncDir}))
    return "only a write or a sync can lie";
  if (rule.misdirect && !is_on(rule, {FaultPoint::kWrite}))
    return "only a write can be misdirected";
  if (rule.flip_bit && !is_on(rule, {FaultPoint::kWrite, FaultPoint::kRead}))
    return "only a write or a read can flip a bit";
  if (rule.short_bytes < 0) return nullptr;
  // A read of zero bytes would mean end of file.
  const bool possible = is_on(rule, {FaultPoint::kWrite}) ||
                        (is_on(rule, {FaultPoint::kRead}) && rule.short_bytes >= 1);
  return possible ? nullptr : "only a write, or a read of at least one byte, can be short";
}

}  // namespace

std::string_view to_string(FaultPoint point) noexcept {
  const auto index = static_cast<std::size_t>(point);
  ONCELOG_ASSERT(index < kPointNames.size());
  return kPointNames[index];
}

std::optional<FaultPoint> fault_point_of(std::string_view name) noexcept {
  const auto found = std::find(kPointNames.begin(), kPointNames.end(), name);
  if (found == kPointNames.end()) return std::nullopt;
  return static_cast<FaultPoint>(found - kPointNames.begin());
}

std::optional<int> fault_errno_of(std::string_view name) noexcept {
  for (const ErrnoName& row : kErrnoNames) {
    if (row.name == name) return row.sys_errno;
  }
  return std::nullopt;
}

Status FaultPlan::add(FaultRule rule) {
  if (const char* const reason = invalid_reason(rule); reason != nullptr)
    return make_error(ErrorCode::kInvalidArgument, reason);
  const std::lock_guard lock(mutex_);
  rules_.push_back({std::move(rule)});
  return {};
}

void FaultPlan::clear() {
  const std::lock_guard lock(mutex_);
  rules_.clear();
  read_only_ = false;
}

std::vector<FaultRule> FaultPlan::remaining() const {
  const std::lock_guard lock(mutex_);
  std::vector<FaultRule> out;
  if (read_only_) {
    FaultRule read_only_rule;
    read_only_rule.on = FaultPoint::kChange;
    read_only_rule.read_only = true;
    out.push_back(read_only_rule);
  }
  for (const Armed& armed : rules_) {
    FaultRule rule = armed.rule;
    rule.nth = std::max<std::int64_t>(1, rule.nth - armed.matched);
    if (rule.times >= 0) rule.times -= armed.hits;
    if (rule.times != 0) out.push_back(std::move(rule));
  }
  return out;
}

std::int64_t FaultPlan::hits() const {
  const std::lock_guard lock(mutex_);
  return hits_;
}

std::vector<std::int64_t> FaultPlan::hits_by_rule() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::int64_t> out;
  out.reserve(rules_.size());
  for (const Armed& armed : rules_)
    out.push_back(armed.effects);
  return out;
}

bool FaultPlan::watches(FaultPoint point) const {
  const std::lock_guard lock(mutex_);
  if (read_only_) return true;
  return std::any_of(rules_.begin(), rules_.end(), [&](const Armed& armed) {
    return armed.rule.on != FaultPoint::kAny && covers(armed.rule.on, point);
  });
}

std::uint64_t FaultPlan::draw() {
  const std::lock_guard lock(mutex_);
  return draw_locked();
}

std::uint64_t FaultPlan::draw_locked() {
  sim::Random random(random_state_);
  const std::uint64_t drawn = random.next();
  random_state_ = random.state();
  return drawn;
}

bool FaultPlan::hits_now(Armed& armed) {
  const FaultRule& rule = armed.rule;
  if (++armed.matched < rule.nth) return false;
  if (rule.times >= 0 && armed.hits >= rule.times) return false;
  if (rule.one_in > 1 && draw_locked() % static_cast<std::uint64_t>(rule.one_in) != 0) return false;
  ++armed.hits;
  return true;
}

std::optional<FaultRule> FaultPlan::next(FaultPoint point, std::string_view path,
                                         std::string_view second_path) {
  const std::lock_guard lock(mutex_);
  const FaultRule* hit = nullptr;
  const std::string_view name = sim::base_name(path);
  const std::string_view second_name = sim::base_name(second_path);
  for (Armed& armed : rules_) {
    const FaultRule& rule = armed.rule;
    if (!covers(rule.on, point)) continue;
    const bool is_path = rule.file.contains('/');
    const bool path_matches =
        sim::glob_matches(rule.file, is_path ? path : name) ||
        (!second_path.empty() && sim::glob_matches(rule.file, is_path ? second_path : second_name));
    if (!path_matches || !hits_now(armed) || hit != nullptr) continue;
    hit = &rule;
    ++armed.effects;
  }
  if (hit != nullptr) {
    ++hits_;
    if (hit->read_only) {
      read_only_ = true;
      hit = nullptr;
    } else if (hit->clock_step_ms != 0) {
      wall_offset_ms_ += hit->clock_step_ms;
      hit = nullptr;
    } else {
      return *hit;
    }
  }
  if (!read_only_ || !changes_the_disk(point)) return std::nullopt;
  FaultRule refused;
  refused.sys_errno = EROFS;
  return refused;
}

}  // namespace oncelog
