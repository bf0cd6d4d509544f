// A cause is a kind of mistake at a call site.
#include "tools/torture/crash_test/search/causes.h"

#include <algorithm>

#include "tools/common/text.h"

namespace oncelog::crash_test {
namespace {

/// The innermost function is often a wrapper that all of a program's writes share.
constexpr std::size_t kFunctionsInId = 3;
constexpr std::array kIdForms{IdForm::kGrouped, IdForm::kPlain};

struct Blame {
  CauseKind kind = CauseKind::kUnsynced;
  std::size_t operation = 0;
  std::string_view context = {};
};

Blame blame_of(const Trace& trace, const Loss& loss, std::size_t point) {
  if (loss.operation + 1 == point) return {CauseKind::kTorn, loss.operation};
  Blame blame{CauseKind::kUnsynced, loss.operation};
  if (trace.fault && *trace.fault < point) blame.context = kIdContexts[0];
  if (trace.restart && loss.operation < *trace.restart && *trace.restart < point)
    blame.context = kIdContexts[1];
  return blame;
}

std::vector<Blame> blames_of(const Trace& trace, const CrashState& reduced) {
  if (is_caused_by_fault(trace, reduced)) return {{CauseKind::kFailed, *trace.fault}};
  std::vector<Blame> blames;
  blames.reserve(reduced.losses.size());
  for (const Loss& loss : reduced.losses)
    blames.push_back(blame_of(trace, loss, reduced.point));
  if (blames.empty() && reduced.point > trace.begin)
    blames.push_back({CauseKind::kPremature, reduced.point - 1});
  return blames;
}

std::uint64_t blame_key(const Trace& trace, const Blame& blame, IdForm form) {
  return combine_hashes(
      combine_hashes(trace.operations[blame.operation].site_in(form), hash_of(blame.context)),
      static_cast<std::uint64_t>(blame.kind));
}

std::set<std::uint64_t> blame_keys(const Trace& trace, const CrashState& reduced, IdForm form) {
  std::set<std::uint64_t> keys;
  for (const Blame& blame : blames_of(trace, reduced))
    keys.insert(blame_key(trace, blame, form));
  return keys;
}

/// The keys of all causes that would explain a failure with this loss.
std::vector<std::uint64_t> keys_explaining(const Trace& trace, const Loss& loss,
                                           std::size_t point) {
  const Blame blame = blame_of(trace, loss, point);
  std::vector<std::uint64_t> keys;
  for (const IdForm form : kIdForms) {
    keys.push_back(blame_key(trace, blame, form));
    keys.push_back(blame_key(trace, {blame.kind, loss.operation}, form));
    if (loss.kind != LossKind::kWhole)
      keys.push_back(blame_key(trace, {CauseKind::kTorn, loss.operation}, form));
  }
  return keys;
}

/// The names of system calls vary with the architecture and the C library.
std::string_view verb_of(OperationKind kind) {
  constexpr auto kVerbs = std::to_array<std::string_view>(
      {"create", "link", "rename", "remove", "write", "truncate", "chmod", "sync", "sync", "sync",
       "sync", "allocation", "print"});
  static_assert(kVerbs.size() == static_cast<std::size_t>(OperationKind::kLine) + 1);
  return kVerbs.at(static_cast<std::size_t>(kind));
}

std::string blame_id(const Trace& trace, const Blame& blame, IdForm form) {
  const Operation& operation = trace.operations[blame.operation];
  std::string id = tools::text("{} {}", kCauseKindNames.at(static_cast<std::size_t>(blame.kind)),
                               verb_of(operation.kind));
  const std::string& pattern = trace.patterns.at(operation.site_in(form));
  if (!pattern.empty()) id += ' ' + pattern;
  const std::vector<std::string> functions = symbolize(trace.stacks[operation.stack]).functions;
  for (std::size_t i = 0; i < std::min(functions.size(), kFunctionsInId); ++i)
    id += (i == 0 ? " in " : " < ") + functions[i];
  return id.append(blame.context);
}

}  // namespace

bool is_caused_by_fault(const Trace& trace, const CrashState& reduced) {
  return reduced.losses.empty() && trace.fault && *trace.fault < reduced.point;
}

std::string cause_id(const Trace& trace, const CrashState& reduced, IdForm form) {
  std::set<std::uint64_t> keys;
  std::set<std::string> parts;
  for (const Blame& blame : blames_of(trace, reduced)) {
    if (keys.insert(blame_key(trace, blame, form)).second)
      parts.insert(blame_id(trace, blame, form));
  }
  std::string id;
  for (const std::string& part : parts)
    id.append(id.empty() ? "" : kIdSeparator).append(part);
  return id;
}

bool FoundCauses::is_known(const Keys& keys, bool is_first_start) const {
  const auto found = causes_.find(keys);
  return found != causes_.end() && (is_first_start || !found->second);
}

bool FoundCauses::contains(const Trace& trace, const CrashState& reduced,
                           bool is_first_start) const {
  return std::ranges::any_of(kIdForms, [&](IdForm form) {
    // The fault is not to blame for a state that fails without it too.
    if (is_caused_by_fault(trace, reduced) &&
        is_known({blame_key(trace, {CauseKind::kPremature, reduced.point - 1}, form)},
                 is_first_start))
      return true;
    return is_known(blame_keys(trace, reduced, form), is_first_start);
  });
}

void FoundCauses::add(const Trace& trace, const CrashState& reduced, bool is_first_start,
                      IdForm form) {
  if (!contains(trace, reduced, is_first_start))
    causes_[blame_keys(trace, reduced, form)] = is_first_start;
}

CrashState FoundCauses::without_found_losses(const Trace& trace, CrashState state) const {
  if (causes_.empty()) return state;
  std::set<std::uint64_t> present;
  for (const Loss& loss : state.losses) {
    for (const std::uint64_t key : keys_explaining(trace, loss, state.point))
      present.insert(key);
  }
  const bool has_lines = !trace.lines_at(state.point).empty();
  for (const auto& [cause, is_first_start] : causes_) {
    if (is_first_start && has_lines) continue;
    if (!cause.empty() && std::ranges::includes(present, cause)) present.erase(*cause.begin());
  }
  std::erase_if(state.losses, [&](const Loss& loss) {
    return !std::ranges::all_of(keys_explaining(trace, loss, state.point),
                                [&](std::uint64_t key) { return present.contains(key); });
  });
  return state;
}

}  // namespace oncelog::crash_test
