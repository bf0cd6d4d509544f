// Creates and appends to many logs at once.
#pragma once

#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {

using ManyLogs = std::vector<std::shared_ptr<Log>>;

inline constexpr const char* kManyLogsTopicId = "AAECAwQFBgcICQoLDA0ODw";

inline std::vector<NewLog> new_logs(int count, const LogOptions& options = {}) {
  std::vector<NewLog> logs;
  logs.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i)
    logs.push_back({{"t", i}, options, kManyLogsTopicId});
  return logs;
}

inline ManyLogs must_open(const std::vector<OpenOutcome>& outcomes) {
  ManyLogs logs;
  for (const OpenOutcome& outcome : outcomes) {
    EXPECT_TRUE(outcome.log.ok()) << to_string(outcome.log.error());
    if (outcome.log.ok()) logs.push_back(*outcome.log);
  }
  return logs;
}

inline std::vector<TopicPartition> names_in(const Store& store) {
  std::vector<TopicPartition> names;
  for (const LogSummary& log : store.logs())
    names.push_back(log.name);
  return names;
}

/// REQUIRES: the store has no thread of its own.
inline void append_to_all(Store& store, const ManyLogs& logs) {
  std::size_t pending = logs.size();
  for (const std::shared_ptr<Log>& log : logs) {
    log->append(make_batch({}), {}, [&](const Result<AppendResult>& result) {
      EXPECT_TRUE(result.ok());
      --pending;
    });
  }
  while (pending > 0)
    store.poll(-1);
}

}  // namespace oncelog::testing
