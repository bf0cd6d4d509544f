// Opens a JournalView whose scratch file is an unnamed file in $TMPDIR.
#pragma once

#include <string>
#include <utility>

#include "oncelog/journal_view.h"

#include "tools/common/io_files.h"

namespace oncelog::tools {

/// With `base`, such as the view of another data directory, files are read through it.
inline Result<JournalView> open_replayed_view(FileSystem& files, const std::string& data_dir,
                                              FileSystem* base = nullptr) {
  ONCELOG_TRY_ASSIGN(const auto folder, TemporaryDirectory::make("oncelog-journal"));
  ONCELOG_TRY_ASSIGN(auto scratch,
                     files.open(folder.path() + "/replayed", OpenMode::kCreateExclusive));
  return view_with_journal(base != nullptr ? *base : files, data_dir, std::move(scratch));
}

}  // namespace oncelog::tools
