// What a program leaves in the directory for temporary files.
#pragma once

#include <cstdlib>
#include <filesystem>

#include "tests/support/golden.h"

namespace oncelog::torture {

/// Programs that are run while it lives have a directory for temporary files of their own, so that
/// other tests do not matter. One at a time in a process.
class OwnTemporaryFiles {
 public:
  OwnTemporaryFiles() { ::setenv("TMPDIR", directory_.string().c_str(), 1); }
  OwnTemporaryFiles(const OwnTemporaryFiles&) = delete;
  OwnTemporaryFiles& operator=(const OwnTemporaryFiles&) = delete;
  ~OwnTemporaryFiles() { ::unsetenv("TMPDIR"); }
  bool all_gone() const { return std::filesystem::is_empty(directory_.path()); }

 private:
  test::TempDirectory directory_;
};

}  // namespace oncelog::torture
