// Files whose blocks have all been written, and memory for O_DIRECT transfers.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace oncelog::baseline {

inline constexpr std::int64_t kBlockBytes = 4096;

/// Memory aligned for direct I/O, filled with record values.
class AlignedBytes {
 public:
  explicit AlignedBytes(std::int64_t bytes);  ///< a multiple of kBlockBytes
  AlignedBytes(const AlignedBytes&) = delete;
  AlignedBytes& operator=(const AlignedBytes&) = delete;
  AlignedBytes(AlignedBytes&& other) noexcept : data_(std::exchange(other.data_, nullptr)) {}
  AlignedBytes& operator=(AlignedBytes&& other) noexcept {
    std::swap(data_, other.data_);
    return *this;
  }
  ~AlignedBytes();
  void* data() const { return data_; }

 private:
  void* data_;
};

/// Makes the file so long and writes all of it, durably, without leaving it in the page cache.
void write_zeros(const std::string& path, std::int64_t bytes);
/// Opens a written file for direct I/O; makes it when it is missing or shorter.
int open_written(const std::string& path, std::int64_t bytes);

}  // namespace oncelog::baseline
