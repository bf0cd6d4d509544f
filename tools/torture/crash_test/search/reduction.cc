// Delta debugging finds the fewest losses, and bisection the first operation that depends on them.
#include "tools/torture/crash_test/search/reduction.h"

#include <algorithm>
#include <utility>

namespace oncelog::crash_test {
namespace {

class Reducer {
 public:
  Reducer(const Trace& trace, const CrashState& state, const ReductionOptions& options)
      : trace_(trace), options_(options), reduction_{state} {}

  Result<Reduction> run() {
    ONCELOG_TRY(reduce_losses());
    ONCELOG_TRY(reduce_point());
    ONCELOG_TRY(reduce_losses());
    drop_final_losses();
    if (reduction_.state.losses.empty()) ONCELOG_TRY(reduce_prefix());
    if (reduction_.state.losses.size() == 1) ONCELOG_TRY(prefer_later_loss());
    return std::move(reduction_);
  }

 private:
  /// Replaces the reduced state if this one fails too.
  Result<bool> adopt(CrashState state) {
    if (options_.is_out_of_time()) {
      reduction_.is_minimal = false;
      return false;
    }
    ONCELOG_TRY_ASSIGN(const bool is_failing, options_.fails(state));
    if (is_failing) reduction_.state = std::move(state);
    return is_failing;
  }

  /// Drops earlier losses first. They often fail only because they take later changes with them.
  Status reduce_losses() {
    const CrashState& state = reduction_.state;
    if (!state.losses.empty()) ONCELOG_TRY(adopt({state.point}));
    for (std::size_t step = state.losses.size(); step > 1 && reduction_.is_minimal;) {
      step = (std::min(step, state.losses.size()) + 1) / 2;
      for (std::size_t begin = 0; begin < state.losses.size() && step < state.losses.size();) {
        CrashState smaller = state;
        const auto first = smaller.losses.begin() + static_cast<std::ptrdiff_t>(begin);
        const std::size_t count = std::min(step, state.losses.size() - begin);
        smaller.losses.erase(first, first + static_cast<std::ptrdiff_t>(count));
        ONCELOG_TRY_ASSIGN(const bool is_adopted, adopt(std::move(smaller)));
        if (!is_adopted) begin += step;
      }
    }
    return {};
  }

  Status reduce_point() {
    const CrashState& state = reduction_.state;
    if (state.losses.empty()) return {};
    // The losses may only recreate an earlier crash, which fails as well.
    const std::size_t before_losses = state.losses.front().operation;
    if (trace_.lines_at(before_losses).size() == trace_.lines_at(state.point).size())
      ONCELOG_TRY(adopt({before_losses}));
    if (state.losses.empty()) return {};
    const CrashState before = state;
    const std::size_t first = state.losses.back().operation + 1;
    if (first < state.point) ONCELOG_TRY(adopt({first, state.losses}));
    ONCELOG_TRY(bisect(first));
    // The bisection may have reached a point that fails for another cause, even without the losses.
    if (state.point == before.point || !reduction_.is_minimal) return {};
    ONCELOG_TRY_ASSIGN(const bool is_other_cause, options_.fails({state.point}));
    if (is_other_cause) reduction_.state = before;
    return {};
  }

  /// Finds the nearest operation after which the check fails. An earlier one may have another
  /// cause.
  Status reduce_prefix() {
    const CrashState& state = reduction_.state;
    for (std::size_t step = 1; state.point > trace_.begin; step *= 2) {
      const std::size_t earlier = state.point - std::min(step, state.point - trace_.begin);
      ONCELOG_TRY_ASSIGN(const bool is_adopted, adopt({earlier}));
      if (!is_adopted) return bisect(earlier);
    }
    return {};
  }

  Status bisect(std::size_t passing) {
    const CrashState& state = reduction_.state;
    while (passing + 1 < state.point) {
      const std::size_t middle = passing + (state.point - passing) / 2;
      ONCELOG_TRY_ASSIGN(const bool is_adopted, adopt({middle, state.losses}));
      if (!is_adopted) passing = middle;
    }
    return {};
  }

  /// Losing all of the last operation is the same as crashing before it.
  void drop_final_losses() {
    CrashState& state = reduction_.state;
    while (!state.losses.empty() && state.losses.back().kind == LossKind::kWhole &&
           state.losses.back().operation + 1 == state.point) {
      state.losses.pop_back();
      --state.point;
    }
  }

  /// A lost creation takes the file's rename with it, and a lost append the later appends. The sync
  /// belongs after the last of them, whichever the search lost first.
  Status prefer_later_loss() {
    const CrashState state = reduction_.state;
    const std::size_t lost = state.losses.front().operation;
    std::size_t last = lost;
    for (std::size_t index = lost + 1; index + 1 < state.point; ++index) {
      if (continues(trace_.operations[last], trace_.operations[index])) last = index;
    }
    if (trace_.operations[last].site == trace_.operations[lost].site) return {};
    ONCELOG_TRY_ASSIGN(const bool is_adopted, adopt({state.point, {{last}}}));
    if (is_adopted) reduction_.equivalent = state;
    return {};
  }

  static bool continues(const Operation& change, const Operation& later) {
    if (!is_change(later) || changes_directory(change) != changes_directory(later)) return false;
    if (!changes_directory(change)) return later.file == change.file;
    return later.path == change.path || later.source == change.path;
  }

  const Trace& trace_;
  const ReductionOptions& options_;
  Reduction reduction_;
};

}  // namespace

Result<Reduction> reduce_state(const Trace& trace, const CrashState& state,
                               const ReductionOptions& options) {
  return Reducer(trace, state, options).run();
}

}  // namespace oncelog::crash_test
