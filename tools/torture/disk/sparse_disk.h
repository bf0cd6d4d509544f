// The bytes of a disk in memory: pages are kept only where something was written.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <unordered_map>

namespace oncelog::torture::disk {

/// A layer of written pages. Other pages are read from the layer below, or as zeros.
///
/// LIFETIME  borrows the layer below. THREADS  the caller locks.
class SparseDisk {
 public:
  static constexpr std::size_t kPageBytes = 4096;
  using Page = std::array<std::byte, kPageBytes>;

  explicit SparseDisk(std::uint64_t size_bytes = 0) : size_bytes_(size_bytes) {}
  /// Nothing written yet, over `below`.
  static SparseDisk over(const SparseDisk& below);
  SparseDisk(const SparseDisk&) = delete;
  SparseDisk& operator=(const SparseDisk&) = delete;
  SparseDisk(SparseDisk&&) = default;
  SparseDisk& operator=(SparseDisk&&) = default;
  ~SparseDisk() = default;

  /// A copy of this layer, over the same disk below.
  SparseDisk clone() const;
  std::uint64_t size_bytes() const { return size_bytes_; }
  /// Both stop at the end of the disk and return the number of bytes transferred.
  std::size_t read(std::uint64_t offset, std::span<std::byte> into) const;
  std::size_t write(std::uint64_t offset, std::span<const std::byte> from);
  std::size_t pages() const { return pages_.size(); }
  /// The pages of this layer, in no order.
  void for_each_page(
      const std::function<void(std::uint64_t offset, const Page& page)>& visit) const;

 private:
  const Page* find(std::uint64_t number) const;
  Page& make(std::uint64_t number);

  std::uint64_t size_bytes_;
  const SparseDisk* below_ = nullptr;
  std::unordered_map<std::uint64_t, std::unique_ptr<Page>> pages_;
};

}  // namespace oncelog::torture::disk
