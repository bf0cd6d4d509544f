// Names the missing syncs, and replays the trace with them.
#include "tools/torture/crash_test/search/diagnosis.h"

#include <set>
#include <utility>

#include "tools/common/text.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kCausesMax = 5;

std::string loss_text(const Operation& change, const Loss& loss) {
  if (loss.kind == LossKind::kWhole) return "was lost";
  if (loss.kind == LossKind::kData) return "left zeros";
  if (loss.kind == LossKind::kDataOfMiddle || loss.kind == LossKind::kDataOfSectors) {
    const std::vector<sim::LostChange> parts = lost_parts(change, loss);
    const std::string others =
        parts.size() > 1 ? " and " + count_text(parts.size() - 1, "more range") : "";
    return tools::text("lost bytes {} to {}{}", parts.at(0).begin, parts.at(0).end - 1, others);
  }
  return tools::text("lost the part {} byte {}",
                     loss.kind == LossKind::kDataOfHead ? "before" : "from", loss.boundary);
}

class Diagnoser {
 public:
  Diagnoser(const Trace& trace, const CrashState& original, const Reduction& reduction,
            const DiagnosisOptions& options)
      : trace_(trace),
        options_(options),
        original_(original),
        diagnosis_{reduction.state, reduction.is_minimal} {}

  Result<Diagnosis> run() {
    name_causes();
    ONCELOG_TRY(confirm());
    ONCELOG_TRY(try_journaled());
    return std::move(diagnosis_);
  }

 private:
  Result<bool> fails(Replayer& replayer, const CrashState& state) const {
    return options_.fails(replayer.crash(state), trace_.lines_at(state.point));
  }

  void add_cause(std::size_t index, std::string problem, std::string missing_sync = {}) {
    if (diagnosis_.causes.size() == kCausesMax) return;
    const Operation& operation = trace_.operations[index];
    diagnosis_.causes.push_back({describe(operation), operation.path, std::move(problem),
                                 std::move(missing_sync),
                                 symbolize(trace_.stacks[operation.stack]).lines});
  }

  void name_loss(const Loss& loss) {
    const Operation& change = trace_.operations[loss.operation];
    const std::size_t last = diagnosis_.state.point - 1;
    if (loss.operation == last) {
      add_cause(last, loss_text(change, loss) +
                          ": a write is not atomic, so recovery must detect and repair a torn one");
      return;
    }
    if (!unsynced_sites_.insert(change.site).second) return;  // one sync fixes the site
    const bool is_name = changes_directory(change);
    const std::string path = is_name ? directory_of(change.path) : change.path;
    std::string problem = tools::text("{}: needs fsync of {}", loss_text(change, loss),
                                      is_name ? "its directory '" + path + "'" : "the file");
    if (diagnosis_.is_minimal) problem += " before " + describe(trace_.operations[last]);
    if (trace_.restart && loss.operation < *trace_.restart && *trace_.restart <= last)
      problem += ", in the recovery from a kill";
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
  const CrashState& original_;
  Diagnosis diagnosis_;
  std::set<std::uint64_t> unsynced_sites_;
};

}  // namespace

Result<Diagnosis> diagnose(const Trace& trace, const CrashState& original,
                           const Reduction& reduction, const DiagnosisOptions& options) {
  return Diagnoser(trace, original, reduction, options).run();
}

}  // namespace oncelog::crash_test
