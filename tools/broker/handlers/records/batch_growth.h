// Predicts the memory of a compressed batch that its log rebuilds in validation.
#pragma once

#include <cstddef>
#include <span>

#include "oncelog/log.h"

namespace oncelog::tools::broker {

/// Whether `batch` is compressed, and `log` will not store it as it is. Does not decompress.
bool may_grow(std::span<const std::byte> batch, const Log& log);

/// About the most that the rebuilt batch can take. It decompresses, so call it on a worker.
std::size_t rebuilt_bytes(std::span<const std::byte> batch, const Log& log);

}  // namespace oncelog::tools::broker
