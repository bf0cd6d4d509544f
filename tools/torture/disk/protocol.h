// How the process that runs a lane of the test talks to the one that serves its disks.
//
// One message is one packet of a SOCK_SEQPACKET pair; each request is answered before the next one
// is read. A writer has a pair of its own for its marks, so that a mark is in the block log before
// `mark` returns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"
#include "tools/torture/disk/recorder.h"

namespace oncelog::torture::disk {

/// A connected pair; packets keep their borders.
Result<std::pair<UniqueFd, UniqueFd>> make_channel();

/// Answers requests until the other side of every channel is gone. The first channel's end is the
/// end of the disks; if the other side never said that it is done, its process died, and what it
/// recorded is saved to the path that it gave for that case.
void serve_channels(Recorder& recorder, std::vector<UniqueFd> channels);

/// The asking side. Errors are kIo when the serving process is gone.
///
/// THREADS  one at a time.
class DiskClient {
 public:
  explicit DiskClient(UniqueFd channel) : channel_(std::move(channel)) {}

  Status start_anew(std::uint64_t size_bytes, std::size_t sector_bytes);
  Status record();
  Status record_with_output(int file);
  Status stop();
  Status mark(Which which, std::span<const std::byte> bytes);
  Status crash(const Cut& cut);
  Status crash_into(const Cut& cut, int file);
  Status crash_again(const Cut& cut);
  Status crash_again_otherwise(const Cut& cut);
  Result<std::size_t> log_size(Which which);
  Result<LogOutline> outline(Which which);
  Status save(const std::string& path, const std::string& note);
  Result<std::string> load(const std::string& path);
  /// Where to save the recording should this process die before `done`; with which note.
  Status save_when_orphaned(const std::string& path, const std::string& note);
  /// The end is wanted.
  Status done();

 private:
  struct Packet;
  Result<Packet> ask(const Packet& request);
  Result<Packet> receive();
  Status command(const Packet& request);
  UniqueFd channel_;
};

}  // namespace oncelog::torture::disk
