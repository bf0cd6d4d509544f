// One store on two disks, which `serve`, a program and the operator commands use one at a time.
#pragma once

#include <cerrno>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/backend.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/tiered_requests.h"

namespace oncelog::tools::broker {

class AlternatingStore {
 public:
  AlternatingStore() { stop_serving(); }

  SimBroker& sim() { return sim_; }
  FaultPlan& faults() { return *faults_; }
  /// A new process, while the broker is stopped.
  std::shared_ptr<Io> process() {
    const SimOptions options{++processes_, std::make_shared<SimClock>(sim_.now_ms())};
    return std::make_shared<FaultIo>(std::make_shared<SimIo>(disk_, options), faults_);
  }
  Result<Backend> open_backend(const std::vector<oncelog::TopicOptions>& topics = {}) {
    return Backend::open({{"/a", "/b"}, process(), Driver::kCaller, false}, topics);
  }

  Status serve(std::int64_t default_retention_ms, bool has_both_disks = true) {
    sim_.options().topic_defaults["retention.ms"] = std::to_string(default_retention_ms);
    sim_.options().data_dirs = {"/a"};
    if (has_both_disks) sim_.options().data_dirs.emplace_back("/b");
    return sim_.start();
  }
  void stop_serving() {
    EXPECT_OK(sim_.broker().close());
    sim_.end_process();
  }
  void create_topic(const TopicConfig& config, std::int32_t partitions) {
    const auto response = SimClient(sim_).call<CreateTopicsResponse>(
        kCreateTopics, 4, creation_of("t", config, partitions));
    EXPECT_EQ(response.topics.at(0).error, KafkaError::kNone);
  }
  /// Sets or deletes an override of topic "t", and returns whether that was acknowledged.
  bool alter(const std::string& name, const std::optional<std::string>& value) {
    ChangeConfigsRequest request;
    request.resources = {{2, "t", {{name, static_cast<std::int8_t>(value ? 0 : 1), value}}}};
    const auto response =
        SimClient(sim_).call<AlterConfigsResponse>(kIncrementalAlterConfigs, 0, request);
    return response.results.at(0).error == KafkaError::kNone;
  }
  /// The files that match `pattern` cannot be written until the faults are cleared.
  void fill(const std::string& pattern) {
    EXPECT_OK(faults_->add({.file = pattern, .times = -1, .sys_errno = ENOSPC}));
  }

 private:
  const std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  const std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::uint64_t processes_ = 1000;
  SimBroker sim_{[](BrokerOptions& options) { options.data_dirs = {"/a", "/b"}; }, disk_, faults_};
};

}  // namespace oncelog::tools::broker
