// Following the metadata log: finding the active controller, commits, snapshots and fatal errors.
#include "tools/broker/controller_client/metadata_follower.h"

#include "storage/base/crc32c.h"
#include "tests/tools/broker/control/scripted_controllers.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tools/broker/protocol/messages/metadata.h"

namespace oncelog::tools::broker {
namespace {

/// The records of `log`, followed by a footer.
std::vector<std::byte> snapshot_of(const MetadataLog& log) {
  constexpr std::size_t kCrcAt = 17;
  constexpr std::size_t kAttributesAt = 21;
  const std::string key{0, 0, 0, 4};
  RecordBatchBuilder builder({.base_offset = log.end});
  builder.add({.timestamp_ms = 1, .key = key, .value = "v"});
  const Buffer built = std::move(builder).finish();
  std::vector<std::byte> footer(built.bytes().begin(), built.bytes().end());
  footer[kAttributesAt + 1] |= std::byte{0x20};  // a control batch
  const std::uint32_t crc = crc32c(std::span(footer).subspan(kAttributesAt));
  for (std::size_t i = 0; i < sizeof(crc); ++i)
    footer[kCrcAt + i] = static_cast<std::byte>(crc >> (24 - 8 * i) & 0xffU);
  footer.insert(footer.begin(), log.bytes.begin(), log.bytes.end());
  return footer;
}

struct Follower : ScriptedControllers {
  Follower() { log.set_feature("metadata.version", 33); }

  /// Responds with the records that were added since the previous call.
  MetadataFetchRequest serve(Offset high_watermark) {
    SentRequest sent = network.next(kMetadataFetchApi);
    std::vector<std::byte> records = std::exchange(log.bytes, {});
    sent.respond(MetadataFetchResponse{.high_watermark = high_watermark, .records = {records}});
    return sent.read<MetadataFetchRequest>();
  }
  /// Returns the host that was asked.
  std::string redirect(QuorumLeader leader, std::vector<QuorumEndpoint> endpoints = {}) {
    SentRequest sent = network.next(kMetadataFetchApi);
    sent.respond(MetadataFetchResponse{.partition_error = KafkaError::kNotLeaderOrFollower,
                                       .leader = leader,
                                       .endpoints = std::move(endpoints)});
    return sent.host;
  }
  std::string drop() {
    const SentRequest sent = network.next(kMetadataFetchApi);
    sent.fail();
    return sent.host;
  }
  /// Serves a snapshot at offset 100 in pieces of 50 bytes, and stops after `pieces`.
  void serve_snapshot(std::vector<std::byte> bytes, int pieces = INT32_MAX) {
    network.next(kMetadataFetchApi).respond(MetadataFetchResponse{.snapshot = {100, 4}});
    for (std::int64_t at = 0; at < std::ssize(bytes) && pieces > 0; at += 50, --pieces) {
      SentRequest sent = network.next(kFetchSnapshotApi);
      ASSERT_EQ(sent.read<FetchSnapshotRequest>().position, at);
      const auto rest = std::span(bytes).subspan(static_cast<std::size_t>(at));
      sent.respond(
          FetchSnapshotResponse{.size = std::ssize(bytes),
                                .position = at,
                                .bytes = {rest.first(std::min<std::size_t>(rest.size(), 50))}});
    }
  }
  std::unique_ptr<MetadataFollower> follow(ControllerQuorum& controllers) {
    return std::make_unique<MetadataFollower>(
        controllers,
        [this](const ClusterMetadata&, const MetadataDelta& delta) { deltas.push_back(delta); },
        [this](Error error) { fatal = std::move(error); });
  }

  MetadataLog log;
  std::vector<MetadataDelta> deltas;
  Error fatal;
  std::unique_ptr<MetadataFollower> follower = follow(quorum);
};

TEST_F(Follower, NamesTheMissingPermissionOnceAndKeepsTrying) {
  for (int i = 0; i < 2; ++i) {
    network.next(kMetadataFetchApi)
        .respond(MetadataFetchResponse{.error = KafkaError::kClusterAuthorizationFailed});
  }
  ASSERT_EQ(events.size(), 1U);
  EXPECT_NE(events[0].find("--allow-principal User:ANONYMOUS --cluster --operation ClusterAction"),
            std::string::npos);
  serve(log.end);
  EXPECT_TRUE(follower->is_current());
}

TEST_F(Follower, SkipsDeadControllersAndFollowsOnlyCurrentHints) {
  EXPECT_EQ(drop(), "a");
  EXPECT_EQ(redirect({-1, 9}), "b");  // an election that may never end
  EXPECT_EQ(redirect({2, 5}), "c");
  EXPECT_FALSE(quorum.active());
  EXPECT_EQ(serve(1).current_leader_epoch, 5);
  EXPECT_EQ(quorum.active(), (Endpoint{"b", 1}));

  EXPECT_EQ(network.next(kMetadataFetchApi).host, "b");  // which never responds
  redirect({2, 4});
  EXPECT_EQ(quorum.leader().epoch, 5);
  redirect({3, 6});
  serve(1);
  EXPECT_EQ(quorum.active(), (Endpoint{"c", 1}));
}

TEST_F(Follower, OneBootstrapServerIsEnoughToFindAllControllers) {
  ControllerQuorum dynamic(loop, network,
                           {"cluster", 7, parse_bootstrap_controllers("x:1").value()});
  follower = follow(dynamic);
  EXPECT_EQ(redirect({2, 1}, {{2, "y", 40'000}}), "x");
  log.register_controller(3, "z");
  serve(2);
  EXPECT_EQ(drop(), "y");
  EXPECT_EQ(drop(), "z");
  EXPECT_EQ(drop(), "x");
  follower = nullptr;
}

TEST_F(Follower, PublishesFirstAtTheHighWatermarkAndNeverBeyondIt) {
  log.create("a", {1});
  serve(kNoOffset);  // a new leader
  serve(5);
  EXPECT_FALSE(follower->is_current());
  log.create("b", {2});
  log.create("uncommitted", {3});
  serve(5);
  ASSERT_EQ(deltas.size(), 1U);
  EXPECT_EQ(deltas[0].changed_partitions.size(), 2U);
  EXPECT_EQ(follower->image().log_end, 5);

  const MetadataFetchRequest request = serve(7);
  EXPECT_EQ(request.offset, 7);
  EXPECT_EQ(request.high_watermark, 5);
  EXPECT_EQ(request.cluster_id, "cluster");
  EXPECT_EQ(request.replica, 7);
  EXPECT_EQ(deltas.at(1).changed_partitions.begin()->first, "uncommitted");
}

TEST_F(Follower, ForgetsUncommittedRecordsAfterAFailoverOrADivergence) {
  log.create("lost", {1});
  serve(1);
  drop();
  log.end = 1;
  log.create("lost too", {2});
  EXPECT_EQ(serve(1).offset, 1);
  const MetadataFetchResponse diverged{.high_watermark = 3, .diverging_end = 1};
  network.next(kMetadataFetchApi).respond(diverged);
  log.end = 1;
  log.create("kept", {3});
  EXPECT_EQ(serve(3).offset, 1);
  EXPECT_EQ(follower->image().topic_names, (std::map<TopicId, std::string>{{{3}, "kept"}}));

  network.next(kMetadataFetchApi).respond(diverged);
  EXPECT_TRUE(mentions(fatal, "diverges at offset 1, but offsets up to 3 were committed"));
}

TEST_F(Follower, ASnapshotReplacesTheImageOnlyWhenItIsComplete) {
  log.create("deleted", {1});
  log.create("same", {2});
  serve(5);
  MetadataLog later;
  later.create("same", {2});
  later.create("new", {3});

  serve_snapshot(snapshot_of(later), 4);
  network.next(kFetchSnapshotApi).fail();
  EXPECT_TRUE(follower->image().topics.contains("deleted"));
  serve_snapshot(snapshot_of(later));

  ASSERT_EQ(deltas.size(), 2U);
  EXPECT_EQ(deltas[1].deleted_topics, (std::vector<DeletedTopic>{{"deleted", {1}}}));
  EXPECT_EQ(deltas[1].changed_partitions.size(), 1U);
  const MetadataFetchRequest request = serve(100);
  EXPECT_EQ(request.offset, 100);
  EXPECT_EQ(request.last_fetched_epoch, 4);
}

TEST_F(Follower, StartsOverWhenTheSnapshotIsDeletedAndRejectsOneWithoutAFooter) {
  serve_snapshot(snapshot_of(log), 1);
  network.next(kFetchSnapshotApi)
      .respond(FetchSnapshotResponse{.partition_error = KafkaError::kSnapshotNotFound});
  EXPECT_EQ(quorum.candidate().host, "a");
  serve_snapshot(log.bytes);
  EXPECT_TRUE(mentions(fatal, "the snapshot at offset 100 has no footer"));
}

TEST_F(Follower, StopsAtAnUnknownRecord) {
  log.add_value({1, 99, 0, 0});
  serve(2);
  loop.advance(10'000);
  EXPECT_TRUE(mentions(fatal, "unknown metadata record type 99"));
  EXPECT_EQ(fatal.offset, 1);
  EXPECT_TRUE(deltas.empty());
  EXPECT_FALSE(network.has(kMetadataFetchApi));
}

TEST_F(Follower, StopsAtAGap) {
  ++log.end;
  log.create("t", {1});
  serve(4);
  EXPECT_TRUE(mentions(fatal, "offsets 1..1 are missing"));
}

TEST_F(Follower, StopsAtAWrongCrc) {
  log.bytes.back() ^= std::byte{1};
  serve(1);
  EXPECT_EQ(fatal.code, ErrorCode::kCorruptBatch);
}

TEST_F(Follower, NamesBothClusterIds) {
  network.next(kMetadataFetchApi)
      .respond(MetadataFetchResponse{KafkaError::kInconsistentClusterId});
  DescribeClusterResponse described;
  described.cluster_id = "other";
  network.next({60}).respond(described);
  EXPECT_TRUE(mentions(fatal, "cluster cluster, but the controller at a:1 belongs to other"));
}

TEST_F(Follower, RefusesAnOldController) {
  network.versions = {{1, 0, 15}};
  loop.advance(100);
  EXPECT_TRUE(mentions(fatal, "a:1 is not a controller listener of Kafka 4.4"));
}

TEST(ControllerAddresses, AcceptKafkasFormsAndNameAnInvalidEntry) {
  const std::vector<ControllerAddress> voters = parse_quorum_voters("1@h:9, 20@[::1]:93").value();
  EXPECT_EQ(voters.at(1).node, 20);
  EXPECT_EQ(voters.at(1).endpoint, (Endpoint{"::1", 93}));
  EXPECT_EQ(parse_bootstrap_controllers("CONTROLLER://h:9")->at(0).endpoint, (Endpoint{"h", 9}));
  for (const char* invalid : {"", "h:9", "1@h", "1@:9", "x@h:9", "1@h:0", "1@h:65536", "1@h:9,"})
    EXPECT_FALSE(parse_quorum_voters(invalid).ok()) << invalid;
  EXPECT_TRUE(mentions(parse_bootstrap_controllers("h:9,1@h:9").error(), "\"1@h:9\""));
}

}  // namespace
}  // namespace oncelog::tools::broker
