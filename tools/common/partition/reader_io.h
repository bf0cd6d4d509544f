// The file system of the read-only commands.
#pragma once

#include <memory>

#include "oncelog/io.h"
#include "oncelog/journal_view.h"
#include "oncelog/result.h"

#include "tools/common/system_files.h"

namespace oncelog::tools {

/// The system's files, through which each journal is scanned once for all partitions.
struct ReaderIo {
  std::shared_ptr<Io> io;
  std::shared_ptr<FileSystem> files;
};

inline Result<ReaderIo> reader_io() {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, system_io());
  return ReaderIo{io, with_journal_cache(io->files())};
}

}  // namespace oncelog::tools
