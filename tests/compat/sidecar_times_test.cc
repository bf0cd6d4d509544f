// The producers' append times in the sidecars that releases 0.1.7 to 0.1.9 have written.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <ostream>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "index/sidecar_file.h"
#include "storage/base/endian.h"
#include "tests/index/bytes.h"
#include "tests/source_dir.h"
#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"

namespace oncelog::compat {
namespace {

struct ArchivedSidecar {
  std::string name;
  std::string release;
  std::string data_dir;  ///< its orders-0 has one producer in the sidecar
  std::int32_t version = 4;
  TimestampMs stored_ms = 0;  ///< as the file has it
  TimestampMs append_ms = stored_ms;
  std::size_t bytes_after_time = 0;

  friend std::ostream& operator<<(std::ostream& out, const ArchivedSidecar& sidecar) {
    return out << sidecar.name;
  }
};

class EarlierSidecar : public ::testing::TestWithParam<ArchivedSidecar> {
 protected:
  static constexpr TimestampMs kDayMs = 86'400'000;

  void SetUp() override {
    const std::string command = "tar --no-same-owner -C '" + scratch_.string() +
                                "' -xzf '" ONCELOG_SOURCE_DIR "/tests/compat/" +
                                GetParam().release + "/data.tar.gz'";
    ASSERT_EQ(std::system(command.c_str()), 0);  // NOLINT(concurrency-mt-unsafe): no store is open
    bytes_ = read_bytes(partition() / "oncelog.sidecar");
  }
  std::filesystem::path partition() const {
    return scratch_.path() / GetParam().data_dir / "orders-0";
  }
  std::size_t time_position() const {
    return bytes_.size() - GetParam().bytes_after_time - sizeof(TimestampMs);
  }
  /// Omits the settings, so that producers expire after a day.
  void copy_partition_to(testing::SimMachine& machine) const {
    for (const auto& file : std::filesystem::directory_iterator(partition())) {
      const std::string name = file.path().filename();
      if (name == "oncelog.settings") continue;
      ASSERT_OK(machine.disk().write_file("/a/orders-0/" + name, read_bytes(file.path())));
    }
  }

  test::TempDirectory scratch_;
  std::vector<std::byte> bytes_;
};

TEST_P(EarlierSidecar, IsReadWithItsTime) {
  ASSERT_EQ(load_be<std::int32_t>(bytes_, 8), GetParam().version);
  ASSERT_EQ(load_be<TimestampMs>(bytes_, time_position()), GetParam().stored_ms);

  const SidecarFile file = decode_sidecar_file(bytes_).value();

  ASSERT_EQ(file.sidecar.producers.size(), 1U);
  EXPECT_EQ(file.sidecar.producers[0].second.last_append_ms, GetParam().append_ms);
  EXPECT_EQ(file.has_invalid_end, GetParam().bytes_after_time > 0);
}

TEST_P(EarlierSidecar, LosesOnlyItsTimeIfThatIsTornOrCorrupt) {
  const Sidecar whole = decode_sidecar_file(bytes_).value().sidecar;
  std::vector<std::byte> flipped = bytes_;
  flipped[time_position() + 7] ^= std::byte{1};
  for (const auto bytes : {std::span(flipped), std::span(bytes_).first(time_position() + 7)}) {
    const SidecarFile file = decode_sidecar_file(bytes).value();
    ASSERT_EQ(file.sidecar, whole);
    EXPECT_EQ(file.sidecar.producers.at(0).second.last_append_ms, kNoTimestamp);
    EXPECT_TRUE(file.has_invalid_end);
  }
}

TEST_P(EarlierSidecar, IsUsedByAnOpenAndSavedAsVersion6) {
  const Sidecar archived = decode_sidecar_file(bytes_).value().sidecar;
  const ProducerId id = archived.producers.at(0).first;
  testing::SimMachine machine;
  machine.options().reserve_bytes = 0;
  copy_partition_to(machine);
  machine.io().clock().set_wall_ms(GetParam().append_ms + kDayMs / 2);
  ASSERT_OK(machine.start({"/a"}));
  const TimestampMs before_ms = machine.io().clock().wall_ms();
  const std::shared_ptr<Log> log = machine.store().open_log({"orders", 0}).value();
  EXPECT_TRUE(log->recovery_report().sidecar_used);
  EXPECT_EQ(log->recovery_report().verdict, Verdict::kNone);
  const bool is_replayed = log->offsets().log_end > archived.active.offset;
  RecordBatchBuilder builder;
  builder.add({.value = "v"});
  ASSERT_OK(log->append(std::move(builder).finish()));
  ASSERT_OK(machine.store().close());

  const auto bytes = machine.disk().read_file("/a/orders-0/oncelog.sidecar").value();
  EXPECT_EQ(load_be<std::int32_t>(bytes, 8), 6);
  const SidecarFile saved = decode_sidecar_file(bytes).value();
  EXPECT_EQ(saved.stored.bytes, std::ssize(bytes));
  const TimestampMs saved_ms = find_producer(saved.sidecar.producers, id).value().last_append_ms;
  if (is_replayed) {
    EXPECT_GE(saved_ms, before_ms);
  } else {
    EXPECT_EQ(saved_ms, GetParam().append_ms);
  }
}

INSTANTIATE_TEST_SUITE_P(
    Releases, EarlierSidecar,
    ::testing::Values(ArchivedSidecar{"Of017", "0.1.7", "clean", 4, 1'798'898'846'530},
                      ArchivedSidecar{"Of018", "0.1.8", "clean", 4, 1'799'063'340'998},
                      ArchivedSidecar{"Of019", "0.1.9", "clean", 4, 1'799'168'757'895},
                      ArchivedSidecar{"WithRecentBatches", "0.1.9", "tiered-clean", 5,
                                      1'799'168'762'882},
                      ArchivedSidecar{"MirroredAfterARecord", "0.1.9", "sidecar-records", 4,
                                      -1'700'000'000'002, 1'700'000'000'000},
                      ArchivedSidecar{"BeforeASecondSidecar", "0.1.9", "sidecar-second", 4,
                                      1'700'000'000'000, 1'700'000'000'000, 320}),
    ::testing::PrintToStringParamName());

}  // namespace
}  // namespace oncelog::compat
