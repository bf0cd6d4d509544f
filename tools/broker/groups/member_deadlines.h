// One kind of deadline for each member of a group.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

/// A deadline stays set after it has passed, so a removal that had to wait can check that it is
/// still due.
///
/// THREADS  the loop's.
class MemberDeadlines {
 public:
  MemberDeadlines(Loop& loop, std::function<void(const std::string& id)> passed)
      : loop_(loop), passed_(std::move(passed)) {}

  void set(const std::string& id, std::int64_t ms) {
    timers_.try_emplace(id, loop_).first->second.start(std::max<std::int64_t>(ms, 0),
                                                       [passed = passed_, id] { passed(id); });
  }
  void set_if_absent(const std::string& id, std::int64_t ms) {
    if (!timers_.contains(id)) set(id, ms);
  }
  void clear(const std::string& id) { timers_.erase(id); }
  bool has_passed(const std::string& id) const {
    return timers_.contains(id) && !timers_.at(id).is_pending();
  }

 private:
  Loop& loop_;
  const std::function<void(const std::string&)> passed_;
  std::map<std::string, ScopedTimer> timers_;
};

}  // namespace oncelog::tools::broker
