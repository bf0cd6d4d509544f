// The text of the C API's headers and sources.
#pragma once

#include <filesystem>
#include <string>

#include "tests/docs/pages.h"

namespace oncelog::test::c {

/// The files of a folder of the repository, joined.
inline std::string text_of_folder(const char* folder) {
  std::string text;
  for (const auto& entry : std::filesystem::directory_iterator(docs::repository() / folder))
    text += docs::text_of(entry.path());
  return text;
}

inline std::string c_headers() {
  return text_of_folder("txn/include/oncelog/c");
}

}  // namespace oncelog::test::c
