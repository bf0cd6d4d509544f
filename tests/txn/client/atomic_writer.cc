// Leaves a data directory with committed, aborted and interrupted atomic appends to the topics
// "input" and "output". Each record's value says which it is.
#include <cstdlib>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/oncelog.h"

namespace oncelog {
namespace {

Result<Backend> open_with(const std::string& path, CommitStrategy commit) {
  StoreOptions options = application_preset(path);
  options.commit = commit;
  options.driver = Driver::kCaller;
  return Backend::open(options, {{"input"}, {"output"}});
}

std::vector<AtomicAppend> to_both_topics(const Backend& backend, std::string_view value) {
  return {{backend.store->find_log({"input", 0}).value(), {{.value = value}}},
          {backend.store->find_log({"output", 0}).value(), {{.value = value}}}};
}

/// The second log refuses its batch after the first has accepted its own.
Status abort_one(const Backend& backend) {
  const std::vector<AtomicAppend> appends = to_both_topics(backend, "aborted");
  ONCELOG_TRY(appends.back().log->resign_leadership());
  if (backend.append_atomically(appends).ok())
    return make_error(ErrorCode::kInvalidArgument, "a log that has resigned accepts a batch");
  return {};
}

/// Returns when both batches are written, which is before their syncs allow the decision.
void begin_one(const Backend& backend) {
  const std::vector<AtomicAppend> appends = to_both_topics(backend, "interrupted");
  const Offset first_end = appends.front().log->offsets().log_end;
  const Offset second_end = appends.back().log->offsets().log_end;
  backend.append_atomically(appends, nullptr);
  while (appends.front().log->offsets().log_end == first_end ||
         appends.back().log->offsets().log_end == second_end)
    backend.store->poll();
}

Status write_and_exit(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const Backend first, open_with(path, CommitStrategy::kSharedJournal));
  ONCELOG_TRY(first.append_atomically(to_both_topics(first, "in one frame")));
  ONCELOG_TRY(abort_one(first));
  ONCELOG_TRY(first.close());
  ONCELOG_TRY_ASSIGN(const Backend second, open_with(path, CommitStrategy::kPerLog));
  ONCELOG_TRY(second.append_atomically(to_both_topics(second, "in steps")));
  begin_one(second);
  std::_Exit(0);
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv, argv + argc);
  if (arguments.size() != 2) {
    std::cerr << "usage: oncelog_atomic_writer DIR\n";
    return 2;
  }
  std::cerr << to_string(oncelog::write_and_exit(arguments[1]).error()) << '\n';
  return 1;
}
