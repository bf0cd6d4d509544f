// The objects of tiered storage from arbitrary bytes. The first byte selects the parser.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "fuzz/require.h"
#include "storage/base/xxh3.h"
#include "txn/log/remote/block_reader.h"
#include "txn/log/remote/block_table.h"
#include "txn/log/remote/manifest.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace oncelog {
namespace {

void require_round_trip(const RemoteManifest& manifest) {
  const Result<RemoteManifest> again = decode_manifest(encode_manifest(manifest));
  require(again.ok() && *again == manifest);
}

/// Adds the checksum, which a fuzzer cannot guess. A log must be able to store what it derives.
void read_manifest(std::span<const std::byte> bytes) {
  static_cast<void>(decode_manifest(bytes));
  std::string text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  text += "xxh3=" + std::to_string(xxh3_64(bytes)) + '\n';
  const Result<RemoteManifest> manifest = decode_manifest(std::as_bytes(std::span(text)));
  if (!manifest.ok()) return;
  require_round_trip(*manifest);
  const Offset middle = manifest->start + (manifest->end - manifest->start) / 2;
  require(manifest->segments.empty() || find_remote_segment(*manifest, middle) != nullptr);
  for (const auto change : {raise_manifest_start, truncate_manifest}) {
    RemoteManifest changed = *manifest;
    change(changed, middle);
    require_round_trip(changed);
  }
}

void read_block_table(std::span<const std::byte> bytes) {
  const Result<BlockTable> table = decode_block_table(bytes);
  if (!table.ok()) return;
  require(encode_block_table(*table) == std::vector(bytes.begin(), bytes.end()));
  for (std::size_t i = 0; i < table->blocks.size(); ++i)
    require(table->find(table->blocks[i].first_offset) == i);
}

}  // namespace
}  // namespace oncelog

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::span<const std::byte> bytes = std::as_bytes(std::span(data + 1, size - 1));
  switch (data[0] % 3) {
    case 0:
      oncelog::read_manifest(bytes);
      break;
    case 1:
      oncelog::read_block_table(bytes);
      break;
    default:
      static_cast<void>(oncelog::find_in_block(bytes, 1, 0, {.batch_bytes_max = 1 << 20}));
      break;
  }
  return 0;
}
