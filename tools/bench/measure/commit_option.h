// The --commit option of the benchmarks that write through the library.
#pragma once

#include <string>
#include <string_view>

#include "oncelog/store.h"

#include "tools/common/cli.h"

namespace oncelog::tools::bench {

inline constexpr const char* kJournalStrategy = "journal";
inline constexpr const char* kPerLogStrategy = "per-log";

inline void add_commit_option(Command& command, std::string& name) {
  command.choice("--commit", name, {kJournalStrategy, kPerLogStrategy},
                 "commit strategy: the shared journal, or a sync of each log's segment");
}

inline CommitStrategy strategy_named(std::string_view name) {
  return name == kPerLogStrategy ? CommitStrategy::kPerLog : CommitStrategy::kSharedJournal;
}

}  // namespace oncelog::tools::bench
