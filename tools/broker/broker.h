// The broker: one node on one or more data directories, made of the library's public parts.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/authorization/access.h"
#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/handlers/records/services.h"
#include "tools/broker/handlers/security/services.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/requests/request_metrics.h"
#include "tools/broker/sasl/authentication_log.h"
#include "tools/broker/security/denial_log.h"
#include "tools/broker/topics/bucket_heartbeat.h"
#include "tools/broker/topics/local_image.h"
#include "tools/broker/topics/remote_deletions.h"
#include "tools/broker/topics/scrubber.h"

namespace oncelog::tools::broker {

/// Owns the parts of the broker, and gives each group of handlers its interface to them.
///
/// THREADS  the main loop's, except for RecordServices and for `open` and `close`, which block.
class Broker final : public RecordServices,
                     public CoordinatorServices,
                     public AdminServices,
                     public SecurityServices {
 public:
  /// `loop` outlives it. A member of a cluster joins it later, on the loop: see `ClusterMember`.
  static Result<std::unique_ptr<Broker>> open(Loop& loop, BrokerOptions options);
  Broker(Loop& loop, BrokerOptions options);
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;
  ~Broker() override;

  Loop& loop() override { return loop_; }
  const BrokerOptions& options() const override { return options_; }
  const std::string& cluster_id() const override { return cluster_id_; }
  Topics& topics() override { return topics_; }
  const ClusterMetadata& image() const override;
  const std::vector<std::string>& offline_directories() const override {
    return offline_directories_;
  }
  Store& store() override { return *store_; }
  Coordination& coordination() override { return *coordination_; }
  ClusterMember* cluster() const override { return cluster_.get(); }
  DiskBacklog& backlog() override { return backlog_; }
  FetchSessions& fetch_sessions() override { return fetch_sessions_; }
  TopicChanges& topic_changes() override;
  SecurityState& security() override { return security_; }
  SecurityChanges& security_changes() override;
  const HeldFiles& held_files() const override { return held_files_; }
  const CopiedRecords& copied_records() const override { return copied_records_; }
  const CopiedRecords& remote_records() const override { return remote_records_; }
  const CopiedRecords& copied_remainders() const override { return copied_remainders_; }
  RejectionLog& rejections() override { return rejections_; }

  bool has_lost_controller() const override;
  bool has_coordinators() const { return coordination_->has_coordinators(); }
  Access access(const RequestContext& context) override {
    return {*this, security_, denials_, context};
  }
  RequestMetrics& request_metrics() override { return request_metrics_; }
  DenialLog& denials() { return denials_; }
  AuthenticationLog& authentication_log() { return authentication_log_; }

  /// Finishes pending work and closes the logs cleanly.
  Status close();

 private:
  Status open_store();
  void start_background_work();
  Status start_single_node();
  Status start_member(const ClusterOptions& cluster);
  void on_failure(StoreEvent::Kind kind);
  void check_directories();

  Loop& loop_;
  const BrokerOptions options_;
  const HeldFiles held_files_;
  const CopiedRecords copied_records_;
  const CopiedRecords remote_records_{CopiedRecords::kRemoteBudgetBytes};
  const CopiedRecords copied_remainders_;
  DiskBacklog backlog_{options_.data_dirs};
  FetchSessions fetch_sessions_{options_.fetch_sessions_max};
  Lifetime lifetime_;
  std::vector<std::string> offline_directories_;
  std::string cluster_id_;
  std::shared_ptr<Store> store_;
  SecurityState security_{options_.security.authorizer};
  std::shared_ptr<SecurityChanges> security_changes_;
  Topics topics_;
  LocalImage local_image_{options_};
  std::unique_ptr<TopicChanges> topic_changes_;
  std::unique_ptr<ClusterMember> cluster_;
  std::unique_ptr<Coordination> coordination_;  // refers to `cluster_`
  std::unique_ptr<PeriodicScrub> scrub_;
  std::unique_ptr<RemoteDeletions> remote_deletions_;
  std::unique_ptr<BucketHeartbeat> bucket_heartbeat_;
  RequestMetrics request_metrics_;
  DenialLog denials_;
  RejectionLog rejections_;
  AuthenticationLog authentication_log_;
};

}  // namespace oncelog::tools::broker
