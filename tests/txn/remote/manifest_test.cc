// The formats of the manifest and the block table.
#include "txn/log/remote/manifest.h"

#include <string>

#include <gtest/gtest.h>

#include "storage/base/xxh3.h"
#include "tests/txn/remote/tiered_node.h"
#include "txn/log/remote/block_table.h"

namespace oncelog::testing {
namespace {

const std::string kManifestBody =
    "version=1\n"
    "log=orders AAAAAAAAQACAAAAAAAAAAQ 0\n"
    "serial=7\n"
    "writer_epoch=4\n"
    "offsets=12 30\n"
    "last_batch=29 3 99\n"
    "leader_epoch=1 12\n"
    "leader_epoch=3 25\n"
    "setting=retention.ms=-1\n"
    "segment=00000000000000000010-5-81 20 700 1000 2000 11 12\n"
    "segment=00000000000000000020-7-82 30 800 -1 3000 13 14\n";

std::vector<std::byte> with_checksum(std::string text) {
  text += "xxh3=" + std::to_string(xxh3_64(std::as_bytes(std::span(text)))) + '\n';
  const auto bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

RemoteManifest sample_manifest() {
  return {kTieredLog,
          7,
          4,
          12,
          30,
          {29, 3, 99},
          {{1, 12}, {3, 25}},
          {{"retention.ms", "-1"}},
          {{"00000000000000000010-5-81", 10, 20, 700, 1000, 2000, 11, 12},
           {"00000000000000000020-7-82", 20, 30, 800, -1, 3000, 13, 14}}};
}

TEST(Manifest, HasTheDocumentedText) {
  EXPECT_EQ(encode_manifest(sample_manifest()), with_checksum(kManifestBody));
  EXPECT_EQ(decode_manifest(with_checksum(kManifestBody)).value(), sample_manifest());
}

TEST(Manifest, AnyChangedOrMissingByteIsDetected) {
  const std::vector<std::byte> whole = with_checksum(kManifestBody);
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::vector<std::byte> changed = whole;
    changed[i] ^= std::byte{1};
    EXPECT_ERROR(ErrorCode::kDamaged, decode_manifest(changed));
    EXPECT_ERROR(ErrorCode::kDamaged, decode_manifest(std::span(whole).first(i)));
  }
}

TEST(Manifest, ContradictionsAreRefusedDespiteAValidChecksum) {
  for (const auto& [from, to] :
       std::vector<std::pair<std::string, std::string>>{{"offsets=12 30", "offsets=12 31"},
                                                        {"offsets=12 30", "offsets=20 30"},
                                                        {"-81 20 ", "-81 19 "},
                                                        {"-5-81", "-5-../x"},
                                                        {"leader_epoch=3", "leader_epoch=1"},
                                                        {"log=orders", "log=a/b"},
                                                        {"serial=7", "cereal=7"}}) {
    std::string text = kManifestBody;
    text.replace(text.find(from), from.size(), to);
    EXPECT_ERROR(ErrorCode::kDamaged, decode_manifest(with_checksum(text))) << to;
  }
}

TEST(Manifest, StaysValidWhenEitherEndMoves) {
  for (Offset offset = 0; offset < 35; ++offset) {
    RemoteManifest raised = sample_manifest();
    RemoteManifest truncated = raised;
    raise_manifest_start(raised, offset);
    truncate_manifest(truncated, offset);

    EXPECT_EQ(raised.start, std::max<Offset>(12, offset));
    EXPECT_EQ(truncated.end, std::min<Offset>(30, offset));
    EXPECT_EQ(decode_manifest(encode_manifest(raised)).value(), raised);
    EXPECT_EQ(decode_manifest(encode_manifest(truncated)).value(), truncated);
  }
}

TEST(BlockTable, IsBigEndianWords) {
  const BlockTable table{{{10, 0, 70, 500, 1}, {12, 70, 80, 400, 2}}, {{7, 8, 13}}};
  std::vector<std::byte> expected;
  for (const int word : {1, 2, 10, 70, 500, 1, 12, 80, 400, 2, 7, 8, 13}) {
    expected.insert(expected.end(), 6, std::byte{0});
    expected.push_back(static_cast<std::byte>(word >> 8));
    expected.push_back(static_cast<std::byte>(word));
  }

  EXPECT_EQ(encode_block_table(table), expected);
  EXPECT_EQ(decode_block_table(expected).value().blocks, table.blocks);
  EXPECT_ERROR(ErrorCode::kDamaged, decode_block_table(std::span(expected).first(72)));
}

}  // namespace
}  // namespace oncelog::testing
