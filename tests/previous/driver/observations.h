// The results of one step, as tab-separated `name=value` pairs.
//
// Brackets in a name identify an instance, as in `stored[g][a-0].offset`. Error messages, generated
// ids and values that show the progress of background work are left out.
#pragma once

#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

#include <oncelog/log.h>
#include <oncelog/offset_store.h>

namespace oncelog::driver {

class Observations {
 public:
  void add(const std::string& name, const std::string& text);
  void add(const std::string& name, const Status& status);
  void add(const std::string& name, const AppendResult& result);
  void add(const std::string& name, const CompactionResult& result);
  void add(const std::string& name, const ConsumerGroupRecords& group);
  void add(const std::string& name, const FetchPage& page);
  void add(const std::string& name, const GroupMetadata& group);
  void add(const std::string& name, const GroupOffset& offset);
  void add(const std::string& name, const LeaderEpochEnd& end);
  void add(const std::string& name, const LogOffsets& offsets);
  void add(const std::string& name, const LogOptions& options);
  void add(const std::string& name, const LogState& state);
  void add(const std::string& name, const ProducerIdentity& producer);
  void add(const std::string& name, const ScrubReport& report);
  void add(const std::string& name, const TimestampOffset& found);
  void add(const std::string& name, const TopicPartition& partition);

  template <class T>
  std::enable_if_t<std::is_integral_v<T> || std::is_enum_v<T>> add(const std::string& name,
                                                                   T number) {
    add_number(name, static_cast<std::int64_t>(number));
  }
  template <class T>
  void add(const std::string& name, const std::vector<T>& values) {
    for (const T& value : values)
      add(name, value);
  }
  template <class T>
  void add(const std::string& name, const Result<T>& result) {
    add(name, result.status());
    if (result.ok()) add(name, *result);
  }
  template <class T>
  void result(const T& value) {
    add("result", value);
  }

  /// Returns the pairs, and begins those of the next step.
  std::string take();

 private:
  void add_number(const std::string& name, std::int64_t number);

  std::string pairs_;
};

std::string instance(const std::string& name, const TopicPartition& partition);
std::string describe(const RecordView& record);
/// The records that an application sees in the page, or the error of decoding them.
std::string describe_records(const FetchPage& page, Offset from);

}  // namespace oncelog::driver
