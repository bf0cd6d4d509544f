// Files whose transfers pass through the scheduler of their device.
//
// The page cache would hide the device: a write returns before it is queued there, and a read makes
// the kernel read ahead. So writes are written back and awaited, and reads are loaded, in pieces of
// the size that the scheduler allows. Files without a descriptor are not affected.
// THREADS  each file is for one thread at a time; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/forwarding_io.h"
#include "oncelog/io_class.h"

namespace oncelog {

/// A view of `file`, which must not use O_DIRECT. A write fails if its writeback does.
std::shared_ptr<File> schedule_file(std::shared_ptr<File> file, IoClass kind);

/// Brings the part of a range that exists into the page cache. Errors are left for its reader.
void load_range(File& file, IoClass kind, std::int64_t position, std::int64_t bytes);

/// Starts to load the range and some of what follows it before `end`, if the reader has come from
/// the preceding bytes and has the device to itself. `before_loading` is called first. Does not
/// wait.
void read_ahead(File& file, std::int64_t position, std::int64_t bytes, std::int64_t end,
                const std::function<void()>& before_loading);

/// Writes a file's dirty pages to the device and waits for them, unless the file is gone. It opens
/// the file itself: the kernel reports an error once per open file, and the writer's sync must see
/// it. For `depth`, see `IoAdmission::add`.
void write_back_range(const std::string& path, IoClass kind, std::int64_t position,
                      std::int64_t bytes, std::int64_t piece_bytes_min = 0, int depth = 1);

/// Opens scheduled files, which may outlive it.
class ScheduledFiles final : public ForwardingFileSystem {
 public:
  ScheduledFiles(FileSystem& files, IoClass kind) : ForwardingFileSystem(files), kind_(kind) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  /// Commits are waiting for the work, so files opened from now on are not scheduled.
  void bypass() { is_bypassed_ = true; }

 private:
  const IoClass kind_;
  bool is_bypassed_ = false;
};

}  // namespace oncelog
