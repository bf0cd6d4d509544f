// Delta debugging finds the fewest losses, and bisection the first operation that depends on them.
#include "tools/torture/crash_test/search/diagnosis.h"

#include <algorithm>
#include <set>
#include <utility>

#include "tools/common/text.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kCausesMax = 5;

std::string loss_text(const Loss& loss) {
  if (loss.kind == LossKind::kWhole) return "was lost";
  if (loss.kind == LossKind::kData) return "left zeros";
  return tools::text("lost the part {} byte {}",
                     loss.kind == LossKind::kDataOfHead ? "before" : "from", loss.boundary);
}

class Diagnoser {
 public:
  Diagnoser(const Trace& trace, const CrashState& state, const DiagnosisOptions& options)
      : trace_(trace),
        options_(options),
        original_(state),
        replayer_(trace, options.ordering),
        diagnosis_{state} {}

  Result<Diagnosis> run() {
    ONCELOG_TRY(reduce_losses());
    ONCELOG_TRY(reduce_point());
    ONCELOG_TRY(reduce_losses());
    drop_final_losses();
    name_causes();
    ONCELOG_TRY(confirm());
    ONCELOG_TRY(try_journaled());
    return std::move(diagnosis_);
  }

 private:
  Result<bool> fails(Replayer& replayer, const CrashState& state) const {
    return options_.fails(replayer.crash(state), trace_.lines_at(state.point));
  }

  /// Replaces the reduced state if this one fails too.
  Result<bool> adopt(CrashState state) {
    if (options_.is_out_of_time()) {
      diagnosis_.is_minimal = false;
      return false;
    }
    ONCELOG_TRY_ASSIGN(const bool is_failing, fails(replayer_, state));
    if (is_failing) diagnosis_.state = std::move(state);
    return is_failing;
  }

  /// Drops earlier losses first. They often fail only because they take later changes with them.
  Status reduce_losses() {
    const CrashState& state = diagnosis_.state;
    if (!state.losses.empty()) ONCELOG_TRY(adopt({state.point}));
    for (std::size_t step = state.losses.size(); step > 1 && diagnosis_.is_minimal;) {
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
    const CrashState& state = diagnosis_.state;
    // A crash before the lost operation may fail as well.
    if (!state.losses.empty()) ONCELOG_TRY(adopt({state.losses.front().operation}));
    std::size_t passing = state.losses.empty() ? trace_.begin : state.losses.back().operation + 1;
    if (passing < state.point) ONCELOG_TRY(adopt({passing, state.losses}));
    while (passing + 1 < state.point) {
      const std::size_t middle = passing + (state.point - passing) / 2;
      ONCELOG_TRY_ASSIGN(const bool is_adopted, adopt({middle, state.losses}));
      if (!is_adopted) passing = middle;
    }
    return {};
  }

  /// Losing all of the last operation is the same as crashing before it.
  void drop_final_losses() {
    CrashState& state = diagnosis_.state;
    while (!state.losses.empty() && state.losses.back().kind == LossKind::kWhole &&
           state.losses.back().operation + 1 == state.point) {
      state.losses.pop_back();
      --state.point;
    }
  }

  void add_cause(std::size_t index, std::string problem, std::string missing_sync = {}) {
    if (diagnosis_.causes.size() == kCausesMax) return;
    const Operation& operation = trace_.operations[index];
    diagnosis_.causes.push_back({describe(operation), operation.path, std::move(problem),
                                 std::move(missing_sync),
                                 symbolize(trace_.stacks[operation.stack])});
  }

  void name_loss(const Loss& loss) {
    const Operation& change = trace_.operations[loss.operation];
    const std::size_t last = diagnosis_.state.point - 1;
    if (loss.operation == last) {
      add_cause(last, loss_text(loss) +
                          ": a write is not atomic, so recovery must detect and repair a torn one");
      return;
    }
    if (!unsynced_sites_.insert(change.site).second) return;  // one sync fixes the site
    const bool is_name = changes_directory(change);
    const std::string path = is_name ? directory_of(change.path) : change.path;
    std::string problem = tools::text("{}: needs fsync of {}", loss_text(loss),
                                      is_name ? "its directory '" + path + "'" : "the file");
    if (diagnosis_.is_minimal) problem += " before " + describe(trace_.operations[last]);
    add_cause(loss.operation, std::move(problem), path);
  }

  void name_causes() {
    const CrashState& state = diagnosis_.state;
    if (trace_.fault && *trace_.fault < state.point) {
      const bool is_sync = trace_.operations[*trace_.fault].kind == OperationKind::kFailedSync;
      add_cause(*trace_.fault,
                is_sync ? "was made to fail: that drops the unsynced data, even if a retry succeeds"
                        : "was made to fail, or to write only a part");
    } else if (state.losses.empty() && state.point > trace_.begin) {
      add_cause(state.point - 1, "leaves a state that fails even if nothing is lost, as in a kill");
    }
    for (const Loss& loss : state.losses)
      name_loss(loss);
  }

  /// A fix in the source would sync every change of a call site.
  Status confirm() {
    if (unsynced_sites_.empty() || !diagnosis_.is_minimal) return {};
    Replayer fixed(trace_, options_.ordering, unsynced_sites_);
    ONCELOG_TRY_ASSIGN(const bool still_fails, fails(fixed, diagnosis_.state));
    diagnosis_.confirmation = still_fails ? Confirmation::kStillFails : Confirmation::kPasses;
    if (still_fails) return {};
    const Durability durability(trace_, options_.ordering);
    for (const CrashState& state :
         {durability.losing_everything(diagnosis_.state.point), original_}) {
      ONCELOG_TRY_ASSIGN(const bool is_failing, fails(fixed, state));
      if (!is_failing) continue;
      diagnosis_.confirmation = Confirmation::kOtherLossesFail;
      break;
    }
    return {};
  }

  Status try_journaled() {
    Replayer journaled(trace_, MetadataMode::kJournalled);
    ONCELOG_TRY_ASSIGN(diagnosis_.fails_when_journaled, fails(journaled, diagnosis_.state));
    return {};
  }

  const Trace& trace_;
  const DiagnosisOptions& options_;
  const CrashState original_;
  Replayer replayer_;
  Diagnosis diagnosis_;
  std::set<std::uint64_t> unsynced_sites_;
};

}  // namespace

Result<Diagnosis> diagnose(const Trace& trace, const CrashState& state,
                           const DiagnosisOptions& options) {
  return Diagnoser(trace, state, options).run();
}

}  // namespace oncelog::crash_test
