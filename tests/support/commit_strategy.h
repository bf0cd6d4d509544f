// Which commit strategy tests of logs run with.
#pragma once

#include <cstdlib>
#include <string_view>

#include "oncelog/store.h"

namespace oncelog::test {

/// A journal that every append uses, so small that it begins anew all the time.
inline void use_small_journal(StoreOptions& options) {
  options.commit = CommitStrategy::kSharedJournal;
  options.journal_bytes_max = 64 << 10;
}

/// ONCELOG_TEST_COMMIT=journal: the tests that are run once more for the shared journal.
inline void use_tested_commit(StoreOptions& options) {
  const char* const text = std::getenv("ONCELOG_TEST_COMMIT");  // NOLINT(concurrency-mt-unsafe)
  if (text != nullptr && std::string_view(text) == "journal") use_small_journal(options);
}

}  // namespace oncelog::test
