// `checkpoint` and `repair --topic-id` write files that the model of Kafka's log loader accepts,
// and leave a broker's own files unchanged. This covers file formats only: it is not a safe way to
// move a partition into a cluster, whose replicas, producer ids and leader epochs are not modelled.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "tests/support/golden.h"
#include "tests/support/kafka_loader.h"
#include "tests/tools/run_program.h"
#include "tests/txn/log_support.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

constexpr Offset kRecords = 300;

class HandOver : public ::testing::Test {
 protected:
  fs::path data() const { return temp_.path() / "data"; }
  fs::path broker() const { return temp_.path() / "broker"; }

  void SetUp() override {
    const auto store = Store::open({.data_dirs = {data().string()}}).value();
    LogOptions options;
    options.segment_bytes = 8 << 10;
    const auto log = store->open_log({"orders", 0}, options).value();
    for (Offset i = 0; i < kRecords; ++i)
      testing::must_append(*log, testing::make_batch({.value = std::to_string(i)}));
    ASSERT_TRUE(store->close().ok());

    // A broker's data directory without user partitions.
    test::write_files(
        {{"meta.properties", test::bytes_of("#\nversion=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n"
                                            "node.id=1\ndirectory.id=AAECAwQFBgcICQoLDA0ODw\n")},
         {"bootstrap.checkpoint", test::bytes_of("not ours")}},
        broker());
    test::write_files(metadata_log(), broker() / "__cluster_metadata-0");
    test::write_files(remote_indexes(), broker() / "remote-log-index-cache");
  }
  static test::FileMap metadata_log() {
    return {{"00000000000000000000.log", test::bytes_of("a broker's own")},
            {"quorum-state", test::bytes_of("{}")}};
  }
  static test::FileMap remote_indexes() {
    return {{"0_AAECAwQFBgcICQoLDA0ODw.index", test::bytes_of("x")}};
  }
  static void run(const std::string& arguments) {
    const ProgramRun done = run_program(arguments);
    EXPECT_EQ(done.exit_code, 0) << arguments << ": " << done.out << done.errors;
  }
  /// The broker starts, loads the partition, and is stopped.
  test::kafka::Loaded run_broker() const {
    test::kafka::Loaded loaded =
        test::kafka::load(test::read_image(broker(), "orders-0"), test::kafka::LoaderConfig{});
    fs::remove_all(broker() / "orders-0");
    test::write_files(loaded.files, broker() / "orders-0");
    const auto ends = test::bytes_of("0\n1\norders 0 " + std::to_string(loaded.log_end) + '\n');
    const auto marker = test::bytes_of("{\"version\":0,\"brokerEpoch\":5}");
    test::write_files({{"recovery-point-offset-checkpoint", ends},
                       {"replication-offset-checkpoint", ends},
                       {".kafka_cleanshutdown", marker}},
                      broker());
    return loaded;
  }

  test::TempDirectory temp_;
};

TEST_F(HandOver, ACopyLoadsInTheLoaderModelAndReopensAfterwards) {
  const std::string id = "c2VudGhpc3RvcGljaWRzIQ";
  const std::string partition = (broker() / "orders-0").string();

  run("checkpoint " + (data() / "orders-0").string() + ' ' + broker().string());
  run("repair " + partition + " --topic-id " + id);
  run("verify " + broker().string());

  EXPECT_EQ(test::text_of(test::read_files(partition).at("partition.metadata")),
            "version: 0\ntopic_id: " + id);
  const test::kafka::Loaded loaded = run_broker();
  ASSERT_FALSE(loaded.refused) << loaded.reason;
  EXPECT_EQ(loaded.log_end, kRecords);
  EXPECT_EQ(loaded.bytes_cut, 0);
  EXPECT_EQ(loaded.read_committed_offsets.size(), static_cast<std::size_t>(kRecords));

  run("verify " + broker().string());
  run("checkpoint " + partition + ' ' + (temp_.path() / "back").string());
  const auto store = Store::open({.data_dirs = {(temp_.path() / "back").string()}}).value();
  const auto log = store->open_log({"orders", 0}, LogOptions{}).value();
  EXPECT_EQ(testing::must_append(*log, testing::make_batch({})), kRecords);

  EXPECT_EQ(test::read_files(broker() / "__cluster_metadata-0"), metadata_log());
  EXPECT_EQ(test::read_files(broker() / "remote-log-index-cache"), remote_indexes());
}

}  // namespace
}  // namespace oncelog::tools
