// `oncelog serve` as a child process, on a free loopback port and a temporary directory.
#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/io_files.h"

namespace oncelog::tools::bench {

class ServeProcess {
 public:
  /// Returns once the broker listens. The broker ends with the calling thread at the latest.
  /// Errors:
  /// - kIo: the broker exited or was not ready within `timeout_ms`.
  static Result<std::unique_ptr<ServeProcess>> start(const std::string& parent,
                                                     const std::vector<std::string>& options,
                                                     int timeout_ms);
  ServeProcess(TemporaryDirectory directory, pid_t pid);
  ServeProcess(const ServeProcess&) = delete;
  ServeProcess& operator=(const ServeProcess&) = delete;
  /// Kills the broker and removes its data.
  ~ServeProcess();

  const std::string& address() const { return address_; }

 private:
  Status await_address(const std::string& log_path, int timeout_ms);

  TemporaryDirectory directory_;
  pid_t pid_;  // -1 once it has been reaped
  std::string address_;
};

}  // namespace oncelog::tools::bench
