// Fills the library's structs from the arguments that have the names of their fields.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/previous/driver/process.h"
#include "tests/previous/driver/step.h"

namespace oncelog::driver {

void read_fields(Step& step, AppendOptions& options);
void read_fields(Step& step, ConsumerOptions& options);
void read_fields(Step& step, CoordinatorOptions& options);
void read_fields(Step& step, FetchRequest& options);
void read_fields(Step& step, GroupMember& options);
void read_fields(Step& step, GroupMetadata& options);
void read_fields(Step& step, LogOptions& options);
void read_fields(Step& step, OffsetStoreOptions& options);
void read_fields(Step& step, OpenLogOptions& options);
void read_fields(Step& step, ProducerOptions& options);
void read_fields(Step& step, RecordBatchOptions& options);
void read_fields(Step& step, RemoteOptions& options);
void read_fields(Step& step, StoreOptions& options);
void read_fields(Step& step, SubscribeOptions& options);

template <class Options>
Options options_of(Step& step, Options options = {}) {
  read_fields(step, options);
  return options;
}

/// One offset, or with `positions=true` those of the step's consumer, with the step's fields.
std::vector<GroupOffset> group_offsets_of(Process& process, Step& step);

/// Owns the bytes of a step's record.
class StepRecord {
 public:
  StepRecord(const Process& process, Step& step, TimestampMs default_timestamp);
  RecordInput input() const;

 private:
  TimestampMs timestamp_ms_;
  std::optional<std::string> key_ = "k";
  std::optional<std::string> value_ = "v";
  std::vector<std::optional<std::string>> headers_;
};

}  // namespace oncelog::driver
