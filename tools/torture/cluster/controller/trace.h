// The readable trace of a simulated cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/sim.h"

#include "tools/common/text.h"

namespace oncelog::tools::broker::simulation {

/// Prefixes each line with the simulated time in ms. Without a sink it formats nothing.
class Trace {
 public:
  using Sink = std::function<void(const std::string& line)>;

  Trace(SimClock& clock, Sink sink) : clock_(clock), sink_(std::move(sink)) {}

  bool is_on() const { return sink_ != nullptr; }
  template <class... Arguments>
  void line(fmt::format_string<Arguments...> format, Arguments&&... arguments) const {
    if (!sink_) return;
    const std::int64_t us = clock_.monotonic_ns() / 1000;
    sink_(text("{:>6}.{:03} {}", us / 1000, us % 1000,
               text(format, std::forward<Arguments>(arguments)...)));
  }

 private:
  SimClock& clock_;
  Sink sink_;
};

/// "[1,2,3]"
inline std::string list_text(const std::vector<std::int32_t>& ids) {
  std::string out = "[";
  for (const std::int32_t id : ids)
    out += (out.size() > 1 ? "," : "") + std::to_string(id);
  return out + ']';
}

}  // namespace oncelog::tools::broker::simulation
