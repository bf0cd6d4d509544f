// The choice of a codec under which a topic's largest records fit the target's limit.
#include <random>

#include "tests/tools/migrate/source_fixture.h"
#include "tools/cli/migrate/compression_choice.h"
#include "tools/common/system_files.h"

namespace oncelog::tools::migrate {
namespace {

class MigrationCodec : public SourceFixture {
 protected:
  /// 100 kB that gzip reduces to about 17 kB, and lz4 to about 40 kB.
  static std::string prose() {
    std::mt19937 random(1);
    std::string out;
    while (out.size() < 100'000)
      out += text("{:06x} ", (random() % 40) * 0x9e3779b1U % 0x1000000U);
    return out;
  }

  void store(Codec codec, const std::string& value) {
    RecordBatchBuilder batch({.codec = codec});
    batch.add({.timestamp_ms = 1, .value = value});
    append(end_++, std::move(batch).finish());
  }

  CompressionChoice choose(const Properties& topic, const Properties& client = {}) const {
    const auto io = system_io().value();
    const std::string path = at("data/t-0");
    const auto segments = list_partition_files(io->files(), path, PartitionFileKind::kLog);
    const SourceLog log =
        survey_log({&io->files(), {"t", 0}, path, *segments, 0, end_}, {}, [](std::int64_t) {
        }).value();
    const auto candidates = compression_candidates(log.committed.codec, topic, client,
                                                   {Codec::kGzip, Codec::kLz4, Codec::kZstd});
    return choose_compression({&log}, topic, candidates).value();
  }

 private:
  Offset end_ = 0;
};

TEST_F(MigrationCodec, IsTheSourcesUnlessARecordNeedsAStrongerOne) {
  store(Codec::kGzip, prose());
  store(Codec::kLz4, "small");

  EXPECT_EQ(choose({{"max.message.bytes", "90000"}}).compression.codec, Codec::kLz4);
  const CompressionChoice tight = choose({{"max.message.bytes", "25000"}});
  EXPECT_EQ(tight.compression.codec, Codec::kGzip);
  EXPECT_EQ(tight.violation, "");
}

TEST_F(MigrationCodec, CannotHelpIfTheTopicOrTheUserSetsAWeakerOne) {
  store(Codec::kGzip, prose());

  for (const char* const type : {"lz4", "uncompressed"}) {
    EXPECT_TRUE(choose({{"max.message.bytes", "25000"}, {"compression.type", type}})
                    .violation.starts_with("t-0: max.message.bytes=25000 would reject"))
        << type;
  }
  EXPECT_NE(choose({{"max.message.bytes", "25000"}}, {{"compression.codec", "lz4"}}).violation, "");
}

TEST_F(MigrationCodec, MeasuresAnUncompressedRecordExactly) {
  store(Codec::kNone, std::string(1000, 'x'));
  const Properties client{{"compression.codec", "none"}};

  for (const char* const name : {"max.message.bytes", "segment.bytes"}) {
    EXPECT_EQ(choose({{name, "1070"}}, client).violation, "");
    EXPECT_EQ(choose({{name, "1069"}}, client).violation,
              text("t-0: {}=1069 would reject the record at offset 0, which needs up to 1070 bytes",
                   name));
  }
}

TEST_F(MigrationCodec, IsOneThatLibrdkafkaHas) {
  EXPECT_EQ(compression_candidates(Codec::kZstd, {}, {}, {}), std::vector<Compression>(1));
}

}  // namespace
}  // namespace oncelog::tools::migrate
