// An Io that omits directory syncs, as an engine with that bug would.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/forwarding_io.h"
#include "oncelog/io.h"

namespace oncelog::torture {

enum class ForgottenSync : std::uint8_t {
  kSyncAfterCreate,  ///< sync_directory does nothing when a log file was created in it
  kSyncAfterRename,  ///< ... when something in it was renamed
};

/// THREADS  one; for the simulator.
class ForgetfulIo final : public ForwardingIo {
 public:
  ForgetfulIo(std::shared_ptr<Io> inner, ForgottenSync what);
  FileSystem& files() override { return *files_; }
  std::string description() const override { return base().description() + ", forgetful"; }

 private:
  std::unique_ptr<FileSystem> files_;
};

}  // namespace oncelog::torture
