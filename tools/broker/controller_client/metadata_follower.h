// Keeps a copy of the cluster's metadata in memory, by fetching the metadata log as an observer.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "oncelog/result.h"

#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/broker/controller_client/subscribers.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Starts to fetch when it is constructed, and retries for as long as no controller responds.
/// Applies only committed records, and a metadata transaction only at its end.
class MetadataFollower {
 public:
  using Listener = std::function<void(const ClusterMetadata&, const MetadataDelta&)>;
  using OnFatal = std::function<void(Error)>;

  /// `listener` first runs when the image has reached the controller's high watermark, with a delta
  /// that lists everything, and then after each fetch that advanced the image. After `on_fatal`,
  /// nothing more is fetched:
  /// - kInvalidArgument: the controllers belong to another cluster.
  /// - kUnsupportedFormat: a record has an unknown type or version.
  /// - kUnsupported: the controllers are too old.
  /// - kDamaged, kCorruptBatch, kInvalidRecord: the log is malformed or lost committed records.
  MetadataFollower(ControllerQuorum& quorum, Listener listener, OnFatal on_fatal);
  MetadataFollower(const MetadataFollower&) = delete;
  MetadataFollower& operator=(const MetadataFollower&) = delete;
  ~MetadataFollower();

  /// The reference stays valid. The contents change only immediately before the listeners run, once
  /// `is_current`; pointers into them do not survive that.
  const ClusterMetadata& image() const;
  /// Whether the listener has run. The image may still come from a deposed controller: it is known
  /// to be newer than this process only from Lifecycle's `registered` event on.
  bool is_current() const;
  /// The time since the active controller last responded to a fetch, or since the construction.
  std::int64_t contact_age_ms() const;
  /// A further listener, which runs after the earlier ones.
  [[nodiscard]] Subscription subscribe(Listener listener);

 private:
  class Fetcher;
  std::unique_ptr<Fetcher> fetcher_;
};

}  // namespace oncelog::tools::broker
