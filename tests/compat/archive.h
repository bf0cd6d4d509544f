// Unpacks the data directories that a release has written.
#pragma once

#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"

namespace oncelog::compat {

/// Runs a test in a scratch working directory, because catalogs in the archives have relative
/// paths. Afterwards, the journals' replay must not have changed what `consume` prints, and every
/// data directory must pass `verify`.
class Compatibility : public ::testing::Test {
 protected:
  /// Throws std::runtime_error if the release's archive cannot be unpacked.
  void unpack(const std::string& release);
  void TearDown() override;

 private:
  test::TempDirectory scratch_;
  std::filesystem::path original_directory_ = std::filesystem::current_path();
  std::string records_before_replay_;
};

}  // namespace oncelog::compat
