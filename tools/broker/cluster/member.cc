// The order of a member's start and shutdown, and the distribution of metadata changes.
#include "tools/broker/cluster/member.h"

#include <algorithm>
#include <array>
#include <random>

#include "tools/broker/cluster/cluster_topics.h"
#include "tools/broker/controller_client/features.h"
#include "tools/broker/coordination/cluster_coordination.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/node/node.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/broker/replication/replica_manager.h"
#include "tools/broker/requests/request.h"
#include "tools/broker/settings/dynamic_trust.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// The controllers derive the name from a certificate by their own rules, so it is a placeholder.
std::string own_principal(const ListenerSecurity& listener) {
  if (uses_sasl(listener.protocol)) return "User:" + listener.sasl.login.user;
  const CertificateStore& keystore = listener.tls.keystore;
  const bool has_certificate = !keystore.location.empty() || !keystore.certificates.empty();
  return uses_tls(listener.protocol) && has_certificate ? "User:CERTIFICATE_SUBJECT" : kAnonymous;
}

QuorumOptions quorum_options_of(const Node& broker, const ClusterOptions& options) {
  return {.cluster_id = broker.cluster_id(),
          .node = broker.options().node_id,
          .controllers = options.controllers,
          .listener_name = options.controller_listener,
          .request_timeout_ms = options.quorum_request_timeout_ms,
          .principal = own_principal(broker.options().security.of(options.controller_listener))};
}

LifecycleOptions lifecycle_options_of(const ClusterOptions& options) {
  // The controller waits for all other brokers, and takes one session to give up on a dead one.
  return {.heartbeat_interval_ms = options.heartbeat_interval_ms,
          .session_timeout_ms = options.session_timeout_ms,
          .registration_timeout_ms = options.registration_timeout_ms,
          .shutdown_timeout_ms = 2 * std::int64_t{options.session_timeout_ms}};
}

TopicId incarnation_of(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  TopicId id{};
  for (std::uint8_t& byte : id)
    byte = static_cast<std::uint8_t>(random());
  return id;
}

}  // namespace

std::string_view name_of(ClusterMember::State state) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"catching_up", "opening_logs", "registering", "unfencing",
                                       "serving", "stopping", "stopped", "failed"});
  return kNames.at(static_cast<std::size_t>(state));
}

ClusterMember::ClusterMember(Node& broker, Store& store, SecurityState& security,
                             const ClusterOptions& options)
    : broker_(broker),
      store_(store),
      security_(security),
      options_(options),
      quorum_(broker.loop(),
              options.controller_network ? *options.controller_network : *options.network,
              quorum_options_of(broker, options)),
      follower_(
          quorum_,
          [this](const ClusterMetadata&, const MetadataDelta& delta) { on_metadata(delta); },
          [this](const Error& error) { fail(error); }),
      lifecycle_(quorum_, follower_, lifecycle_options_of(options),
                 {[this] { start_replication(); }, [this](const Error& error) { fail(error); }}),
      forwarder_(quorum_, 2 * std::int64_t{options.request_timeout_ms}),
      producer_ids_(quorum_, lifecycle_.epoch_source()),
      directories_(quorum_, lifecycle_.epoch_source()),
      isr_channel_(quorum_),
      topics_(std::make_unique<ClusterTopics>(broker.loop(), broker.options(),
                                              store_.shared_from_this(), broker.topics(),
                                              follower_.image())),
      timer_(broker.loop()) {
  warn_while_catching_up();
}

ClusterMember::~ClusterMember() = default;

Result<std::unique_ptr<Coordination>> ClusterMember::open_coordination() {
  ONCELOG_TRY_ASSIGN(
      std::unique_ptr<ClusterCoordination> opened,
      open_cluster_coordination(broker_, store_.shared_from_this(), producer_ids_, forwarder_));
  coordination_ = opened.get();
  return std::unique_ptr<Coordination>(std::move(opened));
}

void ClusterMember::warn_while_catching_up() {
  timer_.start(options_.session_timeout_ms, [this] {
    if (state_ != State::kCatchingUp) return;
    log_event(Level::kWarn, "waiting_for_controller", format_endpoint(quorum_.candidate()),
              "the broker serves no request until it has read the cluster's metadata");
    warn_while_catching_up();
  });
}

void ClusterMember::on_metadata(const MetadataDelta& delta) {
  if (has_ended()) return;
  if (const Status applied = apply_security(delta.security); !applied.ok())
    return fail(applied.error());
  if (replicas_ && delta.brokers_changed) replicas_->brokers_changed(image());
  if (replicas_ && (delta.broker_configs_changed || !delta.reconfigured_topics.empty() ||
                    !delta.deleted_topics.empty())) {
    replicas_->configs_changed(image());
  }
  topics_->apply(delta);
  if (replicas_) coordination_->metadata_changed(delta);
  if (state_ == State::kCatchingUp) {
    if (const Status opening = prepare_to_join(); !opening.ok()) return fail(opening.error());
  }
  check_unfenced();
}

Status ClusterMember::apply_security(const SecurityChange& change) {
  if (!image().acls.empty() && !security_.has_authorizer()) {
    return make_error(
        ErrorCode::kUnsupported,
        text("the cluster has {} ACLs, but this broker has no authorizer; set {}, and "
             "super.users as on the other brokers",
             image().acls.size(), kAuthorizerSetting));
  }
  security_.apply(change);
  unenforced_.check(image());
  return {};
}

Status ClusterMember::prepare_to_join() {
  ONCELOG_TRY(check_stored_trust(broker_.options().security, image(), broker_.options().node_id));
  const Endpoint controller = quorum_.active().value_or(quorum_.candidate());
  ONCELOG_TRY(
      check_features(image(), supported_features({.streams = true, .share = true}), controller));
  state_ = State::kOpeningLogs;
  java_topics_.await(format_endpoint(controller),
                     [this](const Status& outcome) { open_logs(outcome); });
  return {};
}

void ClusterMember::open_logs(const Status& prepared) {
  if (has_ended()) return;
  if (!prepared.ok()) return fail(prepared.error());
  mode_ = choose_mode(image(), options_.coordination);
  features_ = features_of(mode_, image());
  topics_->open_existing(mode_, incarnation_of(options_.seed), [this] { register_broker(); });
}

void ClusterMember::register_broker() {
  if (state_ != State::kOpeningLogs) return;
  if (const Status known = topics_->check_versions(); !known.ok()) return fail(known.error());
  const StoreIdentity identity = store_.identity();
  BrokerRegistrationRequest registration;
  registration.incarnation = incarnation_of(options_.seed);
  for (const Listener& listener : options_.listeners) {
    const SecurityProtocol protocol = broker_.options().security.of(listener.name).protocol;
    registration.listeners.push_back({listener.name, listener.advertised.host,
                                      static_cast<std::uint16_t>(listener.advertised.port),
                                      static_cast<std::int16_t>(protocol)});
  }
  registration.features = features_;
  if (options_.replication.searches_duplicates)
    registration.features.push_back({kDuplicateSearchFeature, 0, kDuplicateSearchLevel});
  if (const std::shared_ptr<ObjectStore>& bucket = broker_.options().remote.store)
    registration.features.push_back({kRemoteStorageFeature + bucket->location(), 0, 1});
  registration.rack = options_.rack;
  online_directories_ = identity.directory_ids;
  for (const std::string& id : online_directories_)
    registration.directories.push_back(parse_topic_id(id).value_or(kNoTopicId));
  registration.previous_broker_epoch = topics_->health().previous_broker_epoch();
  state_ = State::kRegistering;
  lifecycle_.start(std::move(registration));
}

void ClusterMember::start_replication() {
  if (state_ != State::kRegistering) return;
  state_ = State::kUnfencing;
  const BrokerOptions& options = broker_.options();
  replicas_ = std::make_unique<ReplicaManager>(
      broker_.loop(), options.io->clock(), *options_.network, isr_channel_,
      ReplicaManagerOptions{options.node_id, broker_epoch(), options_.inter_broker_listener,
                            options_.replication, options.io, options.network_loops,
                            options_.loop_networks, options.data_dirs, options.remote.store,
                            &store_});
  replicas_->set_leadership_listener(
      [this](const TopicPartition& name, const std::shared_ptr<Log>&, LeaderEpoch epoch,
             bool is_leader) { coordination_->leadership_changed(name, epoch, is_leader); });
  replicas_->brokers_changed(image());
  replicas_->configs_changed(image());
  topics_->activate(*replicas_, directories_, [this] { lifecycle_.set_ready(); });
  MetadataDelta everything;
  everything.brokers_changed = true;
  everything.features_changed = true;
  coordination_->metadata_changed(everything);
}

void ClusterMember::check_unfenced() {
  if (state_ != State::kUnfencing) return;
  const ClusterBroker* const self = image().find_broker(broker_.options().node_id);
  if (self == nullptr || self->epoch != broker_epoch() || self->is_fenced) return;
  state_ = State::kServing;
  if (serving_) std::exchange(serving_, nullptr)();
}

void ClusterMember::auto_create(const std::string& topic, const ForwardedClient& client) {
  CreateTopicsRequest::Topic wanted;
  wanted.name = topic;
  wanted.partitions = options_.partitions;
  wanted.replicas = static_cast<std::int16_t>(options_.replication_factor);
  forwarder_.create_topic_for(
      client, std::move(wanted), [this, topic](const CreateTopicsResponse::Topic& result) {
        if (result.error == KafkaError::kNone || result.error == KafkaError::kTopicAlreadyExists)
          return;
        // Clients ask again several times a second.
        const std::string why = result.message.value_or(error_name(result.error));
        if (std::exchange(last_creation_failure_, why) != why)
          log_event(Level::kWarn, "creation_failed", topic, why);
      });
}

void ClusterMember::directory_failed(const std::string& data_dir) {
  if (has_ended()) return;
  const StoreIdentity identity = store_.identity();
  if (identity.directory_ids.empty())
    return fail(make_error(ErrorCode::kIo, "all data directories are offline"));
  for (const std::string& id : identity.failed_directory_ids) {
    if (std::erase(online_directories_, id) > 0)
      lifecycle_.report_failed_directory(parse_topic_id(id).value_or(kNoTopicId));
  }
  topics_->take_offline(data_dir);
}

void ClusterMember::check_storage() {
  topics_->check_storage();
}

const HealthTable& ClusterMember::health() const {
  return topics_->health().table();
}

std::int64_t ClusterMember::repaired_segment_bytes() const {
  return topics_->repaired_segment_bytes();
}

std::int64_t ClusterMember::epoch_for_marker() const {
  return health().are_all_complete() ? broker_epoch() : kNoBrokerEpoch;
}

ReplicaPlacement& ClusterMember::placement() {
  return topics_->placement();
}

void ClusterMember::stop_work(State state) {
  state_ = state;
  topics_->stop();
  if (replicas_) replicas_->stop();
  coordination_->stop();
  if (stopped_) broker_.loop().post(std::exchange(stopped_, nullptr));
}

void ClusterMember::shut_down(std::function<void()> done) {
  if (has_ended()) return broker_.loop().post(std::move(done));
  if (state_ == State::kStopping) {
    stopped_ = [first = std::move(stopped_), second = std::move(done)] {
      first();
      second();
    };
    return;
  }
  stopped_ = std::move(done);
  if (!options_.controlled_shutdown) return stop_work(State::kStopped);
  if (state_ != State::kServing) {
    // The controller may have unfenced this broker already, and then has leaderships to move.
    const std::function<void()> stopped = std::exchange(stopped_, nullptr);
    stop_work(State::kStopped);
    return lifecycle_.shut_down([stopped](const Status&) { stopped(); });
  }
  state_ = State::kStopping;
  lifecycle_.shut_down([this](const Status& outcome) {
    if (!outcome.ok())
      log_event(Level::kWarn, "shutdown_uncontrolled", "broker", outcome.error().message);
    if (state_ == State::kStopping) stop_work(State::kStopped);
  });
}

/// Gives the controller one heartbeat interval to move the leaderships. It would otherwise do that
/// only when the session expires.
void ClusterMember::fail(const Error& error) {
  if (has_ended()) return;
  const bool was_stopping = state_ == State::kStopping;
  stop_work(State::kFailed);
  const auto report = [this, error] {
    if (failed_) std::exchange(failed_, nullptr)(error);
  };
  if (was_stopping) return report();
  timer_.start(options_.heartbeat_interval_ms, report);
  lifecycle_.shut_down([report](const Status&) { report(); });
}

}  // namespace oncelog::tools::broker
