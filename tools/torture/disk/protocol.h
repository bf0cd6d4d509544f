// Remote calls of a Recorder, which runs in the process that serves the disks.
//
// The writer has a channel of its own, so that a mark is in the block log before `mark` returns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/disk/recorder.h"
#include "tools/torture/harness/processes.h"

namespace oncelog::torture::disk {

/// Serves requests until the first channel closes. Then saves the recording if the client has asked
/// for that with `save_when_orphaned` and has not called `done`.
void serve_channels(Recorder& recorder, std::vector<Channel> channels);

struct DiskRequest;
struct DiskResponse;

/// Has the functions of Recorder. They fail with kIo if the serving process has ended.
///
/// THREADS  one at a time.
class DiskClient {
 public:
  explicit DiskClient(Channel channel) : channel_(std::move(channel)) {}

  Status reset(std::uint64_t size_bytes, std::size_t sector_bytes);
  Status record();
  Status record_with_output(int file);
  Status stop();
  Status mark(Which which, std::span<const std::byte> bytes);
  Status crash(const PowerLoss& loss);
  Status crash_into(const PowerLoss& loss, int file);
  Status crash_again(const PowerLoss& loss);
  Status redo_crash_again(const PowerLoss& loss);
  Result<std::size_t> log_size(Which which);
  Result<LogOutline> outline(Which which);
  Status save(const std::string& path, const std::string& note);
  Result<std::string> load(const std::string& path);
  /// Has the recording saved if this process dies before it calls `done`.
  Status save_when_orphaned(const std::string& path, const std::string& note);
  Status done();

 private:
  /// Passes the descriptor `file` after the request, unless it is negative.
  Result<DiskResponse> call(const DiskRequest& request, int file = -1);

  Channel channel_;
};

}  // namespace oncelog::torture::disk
