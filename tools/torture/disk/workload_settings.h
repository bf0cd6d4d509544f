// The workload of a disk, which the writer and the checker draw from the same seed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "tools/torture/load/swarm.h"

namespace oncelog::torture::disk {

/// The data directories are under `directory`. There are no simulator-only operations, and the log
/// options never change, so that any crash state can be opened with them. Half of the seeds have
/// segments that are large enough for zero-fill.
Swarm draw_disk_swarm(std::uint64_t seed, const std::string& directory);

/// How many operations a writer does.
std::size_t operations_of(std::uint64_t seed);

/// An I/O backend with a small ring and one executor thread.
Result<std::shared_ptr<Io>> small_io(IoBackend backend);

}  // namespace oncelog::torture::disk
