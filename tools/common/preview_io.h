// An Io on an OverlayFileSystem. A Store that is opened on it modifies nothing on disk.
//
// THREADS  one thread, which also runs the store's background tasks.
#pragma once

#include <memory>
#include <string>

#include "oncelog/io.h"

#include "tools/common/overlay_file_system.h"

namespace oncelog::tools {

class PreviewIo final : public Io {
 public:
  explicit PreviewIo(std::shared_ptr<Io> base, const OverlayFileSystem::Options& options = {});

  OverlayFileSystem& files() override { return files_; }
  Executor& executor() override { return *executor_; }
  Clock& clock() override { return base_->clock(); }
  Result<std::unique_ptr<IoQueue>> make_queue() override;
  std::string description() const override { return "preview"; }
  bool has_threads() const noexcept override { return false; }

 private:
  const std::shared_ptr<Io> base_;
  OverlayFileSystem files_;
  const std::unique_ptr<Executor> executor_;
};

}  // namespace oncelog::tools
