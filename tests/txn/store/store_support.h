// Stores in temporary directories of the real machine.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

/// Every test of a suite with this fixture runs on io_uring (or what it falls
/// back to) and on posix.
class StoreTest : public ::testing::TestWithParam<IoBackend> {
 protected:
  StoreOptions options(Driver driver = Driver::kOwnThread) const;
  /// Fails the test when it cannot; then null.
  std::shared_ptr<Store> open(const StoreOptions& options) const;
  std::shared_ptr<Store> open() const { return open(options()); }
  /// The data directory that `options` names. Opening a store creates it.
  std::string data_dir() const { return directory_.path("data"); }
  test::TempDirectory directory_;
};

std::string backend_name(const ::testing::TestParamInfo<IoBackend>& info);

std::shared_ptr<Log> open_log(Store& store, const std::string& topic = "t",
                              const LogOptions& options = {});
LogOptions written_options();  ///< acknowledged when written: fast
Result<AppendResult> append(Log& log, int count = 1, const std::string& value = "v");

std::string read_text(const std::string& path);
void write_text(const std::string& path, const std::string& text);
/// Descriptors that this process has open.
std::size_t open_descriptors();
/// ONCELOG_SEED, or a seed of the clock; printed.
std::uint64_t test_seed();

using test::eventually;

}  // namespace oncelog::testing
