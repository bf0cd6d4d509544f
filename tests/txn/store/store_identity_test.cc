// Cluster, node and directory ids, and the broker epoch in the clean-shutdown marker.
#include <gtest/gtest.h>

#include "index/text_files.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

using Ids = std::vector<std::string>;

constexpr const char* kCluster = "b25jZWxvZy10ZXN0LWlkMQ";
constexpr const char* kDirectory = "eZgpMqDjSHGvIXOmT7wP-g";

class Identity : public ::testing::Test {
 protected:
  Identity() {
    machine_.options().verify_identity = true;
    machine_.options().cluster_id = kCluster;
    machine_.options().node_id = 4;
  }
  void write(const std::string& path, const std::string& text) {
    ASSERT_OK(machine_.disk().write_file(path, std::as_bytes(std::span(text))));
  }
  std::string read(const std::string& path) {
    std::string text;
    const std::vector<std::byte> bytes = machine_.disk().read_file(path).value();
    for (const std::byte byte : bytes)
      text += static_cast<char>(byte);
    return text;
  }
  /// As `kafka-storage format` writes it. An empty `id` is left out.
  void format(const std::string& directory, const std::string& id) {
    write(directory + "/meta.properties", std::string("#\nnode.id=4\nversion=1\ncluster.id=") +
                                              kCluster + '\n' +
                                              (id.empty() ? "" : "directory.id=" + id + '\n'));
  }
  std::string refusal_of(const Ids& directories) {
    const Status started = machine_.start(directories);
    return started.ok() ? "opened" : to_string(started.error());
  }
  void close_with_records(const Ids& directories, std::int64_t broker_epoch) {
    ASSERT_OK(machine_.start(directories));
    must_append(*machine_.store().open_log({"t", 0}).value(), make_batch({}));
    ASSERT_OK(machine_.store().close(broker_epoch));
  }
  std::int64_t epoch_after_start(const Ids& directories) {
    if (!machine_.start(directories).ok()) return -2;
    machine_.store().open_logs(nullptr);
    return machine_.store().identity().previous_broker_epoch;
  }

  SimMachine machine_;
};

TEST_F(Identity, FormatsEmptyDirectoriesAndReportsWhereEachLogIs) {
  ASSERT_OK(machine_.start({"/a", "/b"}));
  const StoreIdentity identity = machine_.store().identity();
  EXPECT_EQ(identity.cluster_id, kCluster);
  EXPECT_EQ(identity.node_id, 4);
  EXPECT_EQ(identity.previous_broker_epoch, -1);
  ASSERT_EQ(identity.directory_ids.size(), 2U);
  EXPECT_NE(identity.directory_ids[0], identity.directory_ids[1]);
  EXPECT_EQ(decode_meta_properties(read("/b/meta.properties"))->directory_id,
            identity.directory_ids[1]);
  EXPECT_EQ(machine_.store().data_dirs()[1].id, identity.directory_ids[1]);

  EXPECT_EQ(machine_.store().directory_id({"t", 0}), "");
  ASSERT_OK(machine_.store().open_log({"t", 0}));
  EXPECT_EQ(machine_.store().directory_id({"t", 0}), identity.directory_ids[0]);
  ASSERT_OK(machine_.store().move_log({"t", 0}, "/b"));
  machine_.lose_power();
  ASSERT_OK(machine_.start({"/a", "/b"}));
  EXPECT_EQ(machine_.store().identity().directory_ids, identity.directory_ids);
  EXPECT_EQ(machine_.store().logs().at(0).directory_id, identity.directory_ids[1]);
}

TEST_F(Identity, KeepsKafkasFilesAndReplacesAMissingOrReservedDirectoryId) {
  format("/a", kDirectory);
  format("/b", "");
  format("/c", "AAAAAAAAAAAAAAAAAAAAAQ");
  const std::string meta = read("/a/meta.properties");
  write("/a/bootstrap.checkpoint", "features");
  write("/a/__cluster_metadata-0/00000000000000000000.log", "metadata");
  machine_.options().cluster_id.clear();

  ASSERT_OK(machine_.start({"/a", "/b", "/c"}));

  const StoreIdentity identity = machine_.store().identity();
  EXPECT_EQ(identity.cluster_id, kCluster);
  ASSERT_EQ(identity.directory_ids.size(), 3U);
  EXPECT_EQ(identity.directory_ids[0], kDirectory);
  EXPECT_FALSE(identity.directory_ids[2].starts_with("AAAAAAAAAA"));
  EXPECT_NE(read("/b/meta.properties").find(identity.directory_ids[1]), std::string::npos);
  EXPECT_TRUE(machine_.store().logs().empty());
  ASSERT_OK(machine_.store().close(1));
  EXPECT_EQ(read("/a/meta.properties"), meta);
  EXPECT_EQ(read("/a/bootstrap.checkpoint"), "features");
  EXPECT_EQ(read("/a/__cluster_metadata-0/00000000000000000000.log"), "metadata");
}

TEST_F(Identity, RefusesOtherIdsWithoutChangingTheDirectory) {
  close_with_records({"/a"}, 9);
  machine_.options().node_id = 5;
  EXPECT_EQ(refusal_of({"/a"}),
            "/a/meta.properties: the stored node.id is 4, but the configured one is 5; correct "
            "node.id, or use another data directory");
  machine_.options().cluster_id = "other";
  EXPECT_EQ(refusal_of({"/a"}),
            "/a/meta.properties: the stored cluster.id is b25jZWxvZy10ZXN0LWlkMQ, but the "
            "configured one is other; correct cluster.id, or use another data directory");

  machine_.options().verify_identity = false;
  EXPECT_EQ(epoch_after_start({"/a"}), 9);
  EXPECT_EQ(machine_.store().identity().node_id, 4);
}

TEST_F(Identity, RefusesDirectoriesThatKafkaWouldRefuse) {
  format("/a", kDirectory);
  format("/copy", kDirectory);
  format("/malformed", "x");
  write("/old/meta.properties", "version=0\nbroker.id=4\n");
  machine_.options().cluster_id.clear();

  EXPECT_NE(refusal_of({"/a", "/copy"}).find("also in /a/meta.properties"), std::string::npos);
  EXPECT_NE(refusal_of({"/malformed"}).find("directory.id must be"), std::string::npos);
  EXPECT_NE(refusal_of({"/old"}).find("ZooKeeper"), std::string::npos);
  EXPECT_NE(refusal_of({"/new"}).find("kafka-storage format"), std::string::npos);
}

TEST_F(Identity, ReportsADirectoryThatFailsAtStartup) {
  close_with_records({"/a", "/b"}, 9);
  const std::string id = decode_meta_properties(read("/b/meta.properties"))->directory_id.value();
  ASSERT_OK(
      machine_.faults().add({.on = FaultPoint::kUnlink, .file = ".kafka_cleanshutdown", .nth = 2}));

  EXPECT_EQ(epoch_after_start({"/a", "/b"}), -1);
  EXPECT_EQ(machine_.store().identity().directory_ids.size(), 1U);
  EXPECT_EQ(machine_.store().identity().failed_directory_ids, Ids{id});
}

TEST_F(Identity, TheBrokerEpochSurvivesOnlyCleanShutdowns) {
  close_with_records({"/a", "/b"}, 9);
  EXPECT_EQ(read("/b/.kafka_cleanshutdown"), R"({"version":0,"brokerEpoch":9})");
  EXPECT_EQ(epoch_after_start({"/a", "/b"}), 9);
  ASSERT_OK(machine_.store().close());
  EXPECT_EQ(epoch_after_start({"/a", "/b"}), 9);

  machine_.kill();
  EXPECT_EQ(epoch_after_start({"/a", "/b"}), -1);
  ASSERT_OK(machine_.store().close());
  EXPECT_EQ(epoch_after_start({"/a", "/b"}), -1);
}

TEST_F(Identity, TheBrokerEpochNeedsAllDirectoriesToAgree) {
  close_with_records({"/a", "/b"}, 9);
  write("/b/.kafka_cleanshutdown", encode_clean_shutdown(8));
  EXPECT_EQ(epoch_after_start({"/a", "/b"}), -1);
  ASSERT_OK(machine_.store().close(10));
  EXPECT_EQ(epoch_after_start({"/a", "/b", "/new"}), -1);
  ASSERT_OK(machine_.store().close(11));
  EXPECT_EQ(epoch_after_start({"/b", "/new"}), -1) << "the log is in /a";
}

TEST_F(Identity, TheBrokerEpochIsWithheldOnceRecordsAreMissing) {
  close_with_records({"/emptied"}, 9);
  write("/emptied/t-0/00000000000000000000.log", "");
  EXPECT_EQ(epoch_after_start({"/emptied"}), -1);

  close_with_records({"/removed"}, 9);
  machine_.rename("/removed/t-0", "/elsewhere");
  EXPECT_EQ(epoch_after_start({"/removed"}), -1);
  ASSERT_OK(machine_.store().open_log_with({"t", 0}, {.visibility = Visibility::kEmbedder}));
  ASSERT_OK(machine_.store().close());
  EXPECT_EQ(epoch_after_start({"/removed"}), -1);
}

TEST(CleanShutdownFile, GivesItsEpochOrMinusOne) {
  EXPECT_EQ(decode_clean_shutdown(encode_clean_shutdown(INT64_MAX)), INT64_MAX);
  EXPECT_EQ(decode_clean_shutdown("{ \"brokerEpoch\" : 7, \"version\" : 0 }\n"), 7);
  for (const char* text : {"", "{}", R"({"brokerEpoch":7)", R"({"brokerEpoch":-5})",
                           R"({"brokerEpoch":7x})", R"({"brokerEpoch":99999999999999999999})"})
    EXPECT_EQ(decode_clean_shutdown(text), -1) << text;
}

}  // namespace
}  // namespace oncelog::testing
