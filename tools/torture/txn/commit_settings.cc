// Draws of commit settings.
#include "tools/torture/txn/commit_settings.h"

namespace oncelog::torture {

CommitStrategy commit_strategy_of(std::uint64_t seed) {
  return seed % 4 == 2 ? CommitStrategy::kPerLog : CommitStrategy::kSharedJournal;
}

StoreOptions draw_commit_settings(CommitStrategy commit, sim::Random& random) {
  StoreOptions options;
  options.background = false;
  options.commit = commit;
  const bool has_one_journal = commit == CommitStrategy::kSharedJournal && random.percent(50);
  options.shards_per_directory = has_one_journal ? 1 : 1 + random.below(3);
  options.journal_bytes_max = random.percent(60) ? 64 << 10 : 256 << 10;
  options.journal_memory_bytes = random.percent(50) ? 16 << 10 : 64 << 10;
  return options;
}

}  // namespace oncelog::torture
