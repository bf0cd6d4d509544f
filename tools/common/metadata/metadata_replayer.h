// Applies the batches of Kafka's metadata log, or of a snapshot, to a ClusterMetadata.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "tools/common/metadata/cluster_metadata.h"
#include "tools/common/metadata/metadata_record.h"

namespace oncelog::tools {

/// What to do with a record that `decode_metadata_record` returns without fields.
enum class UnknownRecords : std::uint8_t {
  kSkip,    ///< for tools that need only topics and configuration
  kRefuse,  ///< for a broker, which must not miss any change
};

/// The records of a metadata transaction take effect at its end. THREADS  one at a time.
class MetadataReplayer {
 public:
  explicit MetadataReplayer(UnknownRecords unknown) : unknown_(unknown) {}

  /// Applies the records of a batch at or after `from`, and returns whether it is a snapshot's
  /// footer. After an error, the image is incomplete. Errors, with the record's offset:
  /// - kDamaged: a record contradicts the earlier ones.
  /// - kUnsupportedFormat: a record's type or version is unknown.
  /// - kInvalidRecord: a record is malformed.
  Result<bool> replay(const BatchHeader& header, const Records& records, Offset from);
  void set_log_end(Offset end) { image_.log_end = end; }

  const ClusterMetadata& image() const { return image_; }
  ClusterMetadata take_image() && { return std::move(image_); }
  /// The changes since the previous call.
  MetadataDelta take_delta() { return std::exchange(delta_, {}); }

 private:
  Result<bool> replay_control(const RecordView& record);
  Status add(const RecordView& stored);
  Status apply(const MetadataRecord& record);
  void add_topic(const Json& fields);
  Status change_topic(const MetadataRecord& record);
  Status change_partition(const std::string& topic, const MetadataRecord& record);
  void clear_eligible_leaders(const std::string& name, ClusterTopic& topic);
  void clear_eligible_leaders(const Json& fields);
  void configure(const Json& fields);
  void change_broker(const MetadataRecord& record);
  void change_acl(const MetadataRecord& record);
  void change_credential(const MetadataRecord& record);
  void change_quota(const Json& fields);
  void set_feature(const std::string& name, std::int64_t level);

  UnknownRecords unknown_;
  ClusterMetadata image_;
  MetadataDelta delta_;
  std::map<std::string, TopicConfig> early_configs_;  // of topics whose own record comes later
  std::vector<MetadataRecord> pending_;               // of the open transaction
  bool in_transaction_ = false;
};

/// The delta that leads from one image to another, as when a snapshot replaces the first.
MetadataDelta compare_images(const ClusterMetadata& before, const ClusterMetadata& after);

/// kDamaged: "corrupt metadata log: ...".
Error corrupt_metadata(std::string_view why);

}  // namespace oncelog::tools
