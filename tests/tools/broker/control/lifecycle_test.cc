// Registration, heartbeats, controlled shutdown, and the refusals that explain themselves.
#include "tools/broker/controller_client/lifecycle.h"

#include "tests/tools/broker/control/scripted_controllers.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tools/broker/controller_client/features.h"

namespace oncelog::tools::broker {
namespace {

constexpr TopicId kIncarnation{1};

struct Membership : ScriptedControllers {
  Membership() {
    log.set_feature("metadata.version", 33);
    commit();
  }

  /// Sends the records that were added since the previous call.
  void commit() {
    std::vector<std::byte> records = std::exchange(log.bytes, {});
    network.next(kMetadataFetchApi)
        .respond(MetadataFetchResponse{.high_watermark = log.end, .records = {records}});
  }
  void start() {
    lifecycle.start({.incarnation = kIncarnation, .features = supported_features({})});
  }
  void answer_registration(KafkaError error) {
    network.next(kBrokerRegistrationApi).respond(BrokerRegistrationResponse{error, log.end});
  }
  BrokerHeartbeatRequest beat(BrokerHeartbeatResponse response = {.is_fenced = false}) {
    SentRequest sent = network.next(kBrokerHeartbeatApi);
    sent.respond(response);
    return sent.read<BrokerHeartbeatRequest>();
  }
  void join() {
    start();
    answer_registration(KafkaError::kNone);
    log.register_broker(7, kIncarnation);
    commit();
    beat({});
    lifecycle.set_ready();
    beat();
  }
  void shut_down() {
    lifecycle.shut_down([this](const Status& outcome) { outcomes.push_back(outcome.ok()); });
  }

  MetadataLog log;
  int announcements = 0;
  Error fatal;
  std::vector<bool> outcomes;
  MetadataFollower follower{quorum, [](const ClusterMetadata&, const MetadataDelta&) {},
                            [](const Error& error) { ADD_FAILURE() << error.message; }};
  Lifecycle lifecycle{quorum,
                      follower,
                      {.registration_timeout_ms = 1000},
                      {[this] { ++announcements; }, [this](Error e) { fatal = std::move(e); }}};
};

TEST_F(Membership, IsAnnouncedWhenTheImageHasItsRegistrationAndStaysFencedUntilReady) {
  log.register_broker(7, {2});  // an earlier process
  commit();
  start();
  SentRequest lost = network.next(kBrokerRegistrationApi);
  EXPECT_EQ(lost.read<BrokerRegistrationRequest>().cluster_id, "cluster");
  lost.fail();
  answer_registration(KafkaError::kNotController);
  answer_registration(KafkaError::kDuplicateBrokerRegistration);
  answer_registration(KafkaError::kNone);
  EXPECT_EQ(lifecycle.broker_epoch(), 2);
  EXPECT_TRUE(beat({}).want_fence);
  EXPECT_EQ(announcements, 0);

  log.register_broker(7, kIncarnation);
  commit();
  EXPECT_EQ(announcements, 1);
  EXPECT_EQ(beat({}).metadata_offset, 2);
  EXPECT_EQ(lifecycle.state(), LifecycleState::kRecovering);

  lifecycle.set_ready();
  EXPECT_FALSE(beat().want_fence);
  EXPECT_EQ(lifecycle.state(), LifecycleState::kRunning);
}

TEST_F(Membership, RepeatsALostHeartbeatWithinTheSessionAndReportsAFailedDirectoryAtOnce) {
  join();
  const std::int64_t start_ms = loop.now_ms();
  network.next(kBrokerHeartbeatApi);
  EXPECT_EQ(loop.now_ms() - start_ms, 2000);
  beat();
  const std::int64_t repeated_ms = loop.now_ms();
  EXPECT_LT(repeated_ms - start_ms, 9000);

  lifecycle.report_failed_directory({5});
  EXPECT_EQ(beat().offline_directories, std::vector<TopicId>{{5}});
  EXPECT_EQ(loop.now_ms(), repeated_ms);
}

TEST_F(Membership, ShutsDownWhenTheControllerAgrees) {
  join();
  shut_down();
  EXPECT_TRUE(beat().want_shut_down);
  shut_down();
  EXPECT_EQ(lifecycle.state(), LifecycleState::kShuttingDown);
  EXPECT_TRUE(outcomes.empty());
  beat({.should_shut_down = true});
  loop.advance(2500);
  EXPECT_EQ(outcomes, (std::vector{true, true}));
  EXPECT_FALSE(network.has(kBrokerHeartbeatApi));
}

TEST_F(Membership, ShutsDownWithoutAControllerAfterTheTimeout) {
  join();
  shut_down();
  loop.advance(29'999);
  EXPECT_TRUE(outcomes.empty());
  loop.advance(1);
  EXPECT_EQ(outcomes, std::vector{false});
}

TEST_F(Membership, ShutsDownAtOnceBeforeItIsReady) {
  start();
  shut_down();
  EXPECT_TRUE(outcomes.empty());
  loop.advance(0);
  EXPECT_EQ(outcomes, std::vector{true});
  EXPECT_FALSE(network.has(kBrokerRegistrationApi));
}

TEST_F(Membership, GivesUpOnADuplicateNodeIdAndNamesTheOtherBroker) {
  log.register_broker(7, {2});
  commit();
  start();
  const std::int64_t start_ms = loop.now_ms();
  while (fatal.message.empty())
    answer_registration(KafkaError::kDuplicateBrokerRegistration);
  EXPECT_GE(loop.now_ms() - start_ms, 1000);
  EXPECT_TRUE(mentions(fatal, "7 is in use by a running broker, which advertises broker:40000"));
}

TEST_F(Membership, StopsWhenAnotherProcessTakesItsNodeId) {
  join();
  beat({KafkaError::kStaleBrokerEpoch});
  log.register_broker(7, {2});
  commit();
  EXPECT_EQ(fatal.code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(lifecycle.state(), LifecycleState::kStopped);
}

TEST_F(Membership, StopsWhenItIsUnregistered) {
  join();
  log.add(MetadataType::kUnregisterBroker, MetadataLog::about_broker(7));
  commit();
  EXPECT_TRUE(mentions(fatal, "broker 7 was unregistered"));
}

TEST_F(Membership, DoesNotRetryARejectedRegistration) {
  start();
  answer_registration(KafkaError::kInvalidRegistration);
  loop.advance(1000);
  EXPECT_EQ(fatal.code, ErrorCode::kInvalidArgument);
  EXPECT_FALSE(network.has(kBrokerRegistrationApi));
}

TEST_F(Membership, DoesNotRegisterWithAnUnsupportedFeature) {
  log.set_feature("share.version", 2);
  commit();
  start();
  loop.advance(1000);
  EXPECT_EQ(fatal.message,
            "the cluster has share.version 2, but oncelog supports only 0; to change this for the "
            "whole cluster, run: kafka-features.sh --bootstrap-controller a:1 downgrade --feature "
            "share.version=0");
  EXPECT_FALSE(network.has(kBrokerRegistrationApi));
}

TEST(Features, DependOnTheModeAndEachMismatchHasItsRemedy) {
  ClusterMetadata image;
  const auto check = [&image](bool coordinates) {
    return check_features(image, supported_features({!coordinates, !coordinates}), {"h", 1});
  };
  image.features = {{"metadata.version", 33}, {"group.version", 1}, {"streams.version", 1}};
  EXPECT_TRUE(check(false).ok());
  EXPECT_TRUE(mentions(check(true).error(), "downgrade --feature streams.version=0"));
  image.features = {{"metadata.version", 17}, {"group.version", 1}};
  EXPECT_TRUE(check(true).ok());
  image.features = {{"metadata.version", 16}, {"future.version", 1}};
  EXPECT_TRUE(mentions(check(false).error(), "upgrade --feature metadata.version=17 && "));
  EXPECT_TRUE(mentions(check(false).error(), "downgrade --feature future.version=0"));
  image.features = {{"metadata.version", 14}};
  EXPECT_TRUE(mentions(check(false).error(), "--bootstrap-server"));
  image.features = {{"metadata.version", 34}};
  EXPECT_TRUE(mentions(check(false).error(), "install an oncelog release"));
}

}  // namespace
}  // namespace oncelog::tools::broker
