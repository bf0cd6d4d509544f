// The fixtures in tests/golden/data, which Apache Kafka wrote. tests/README.md describes
// them.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "tests/support/directory_image.h"
#include "tests/support/temp_directory.h"

namespace oncelog::test {

/// A data root with one partition, and what Kafka said of it.
struct GoldenCase {
  std::string name;                 ///< e.g. "txn-open"
  std::filesystem::path root;       ///< read-only; incomplete for recovery cases, so use `image()`
  std::string partition_directory;  ///< e.g. "topic-0"
  std::shared_ptr<const nlohmann::json> expected;  ///< expect.json
  /// The same; who looks into it includes <nlohmann/json.hpp>, which takes long to compile.
  const nlohmann::json& expect() const { return *expected; }
  /// The clock when Kafka was asked.
  std::int64_t now_ms() const;
  DirectoryImage image() const;
  std::string config(const std::string& name, const std::string& otherwise) const;
};

/// Cleanly closed logs, sorted by name. Throws if the fixtures are missing, as do those below.
std::vector<GoldenCase> golden_cases();
GoldenCase golden_case(const std::string& name);
/// Logs after a crash or corruption, sorted by name.
std::vector<GoldenCase> golden_recovery_cases();
GoldenCase golden_recovery_case(const std::string& name);

/// Copies a case's data root, without expect.json, to `target` (created), writable.
void copy_case(const GoldenCase& golden, const std::filesystem::path& target);

/// Copies the whole data directory of a cleanly stopped Kafka broker to `target` (created).
void copy_broker_directory(const std::filesystem::path& target);
/// The topics, partitions, groups and transactions that this broker reported to clients.
nlohmann::json broker_expectations();

}  // namespace oncelog::test
