// The tarball's CRC-32C equals isa-l's.
#include "tools/common/standalone/crc32c.h"

#include <cstddef>
#include <random>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/crc32c.h"

namespace oncelog::standalone {
namespace {

TEST(StandaloneCrc32c, EqualsTheLibrarysAtEveryLength) {
  std::mt19937 random(1);
  std::vector<unsigned char> data(4200);
  for (unsigned char& byte : data)
    byte = static_cast<unsigned char>(random());
  for (std::size_t size = 0; size + 8 <= data.size(); ++size) {
    const auto bytes = std::span(data).subspan(random() % 8, size);
    const auto previous = static_cast<std::uint32_t>(random());
    const std::uint32_t expected = crc32c(std::as_bytes(bytes), previous);

    ASSERT_EQ(~update_crc32c(~previous, bytes), expected) << size;
    ASSERT_EQ(~update_crc32c_by_table(~previous, bytes), expected) << size;
  }
}

}  // namespace
}  // namespace oncelog::standalone
