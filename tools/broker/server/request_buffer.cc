// Grows an ordinary request by copying it, and a large one by remapping its pages.
#include "tools/broker/server/request_buffer.h"

#include <sys/mman.h>

#include <algorithm>
#include <new>

namespace oncelog::tools::broker {

RequestBuffer::~RequestBuffer() {
  if (!is_large_) {
    ::operator delete(bytes_.data());
  } else if (!bytes_.empty()) {
    ::munmap(bytes_.data(), bytes_.size());
  }
}

bool RequestBuffer::grow(std::size_t size, std::size_t filled) {
  void* memory = nullptr;
  if (is_large_) {
    memory = bytes_.empty()
                 ? ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
                 : ::mremap(bytes_.data(), bytes_.size(), size, MREMAP_MAYMOVE);
    if (memory == MAP_FAILED) return false;
  } else {
    memory = ::operator new(size, std::nothrow);
    if (memory == nullptr) return false;
    std::copy_n(bytes_.data(), filled, static_cast<std::byte*>(memory));
    ::operator delete(bytes_.data());
  }
  bytes_ = {static_cast<std::byte*>(memory), size};
  return true;
}

}  // namespace oncelog::tools::broker
