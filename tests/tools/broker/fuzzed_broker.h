// A broker that gets whatever bytes somebody has for it.
//
// It lives for many inputs, because opening one takes as long as serving hundreds. In the end it
// has to serve an honest client, and to have its record after a restart. A finding may thus need
// the inputs before it: the fuzzer's seed brings them back.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/frame_reader.h"

namespace oncelog::tools::broker {

class FuzzedBroker {
 public:
  /// One connection that sends `bytes`; then the broker goes on for a moment. Returns what was
  /// wrong with the answers.
  std::string feed(std::span<const std::byte> bytes) {
    std::string faults;
    if (!sim_ || ++inputs_ > kInputsMax || sim_->io().operation_count() > kOperationsMax) {
      if (sim_) faults = check_honest_client();
      begin_anew();
    }
    SimClient client(*sim_);
    // An earlier input may have deleted the topic that the seeds use.
    if (sim_->broker().topics().find("orders") == nullptr) create_topic(client, "orders", 2);
    send(client, with_topic_id(bytes));
    constexpr std::int64_t kRunMs = 5;
    sim_->run_for(kRunMs);
    return faults + client.faults();
  }

 private:
  static constexpr std::size_t kRequestBytesMax = std::size_t{1} << 20;
  static constexpr int kInputsMax = 1000;
  static constexpr std::uint64_t kOperationsMax = 20'000;  // topics have come and gone

  static void adjust(BrokerOptions& options) { options.partitions_max = 8; }

  /// From a copy of a disk on which there is a topic with records.
  void begin_anew() {
    if (!disk_) {
      SimBroker first(&adjust);
      SimClient client(first);
      create_topic(client, "orders", 2);
      Buffer batch = batch_of({"a", "b"});
      client.call<ProduceResponse>(kProduce, 7, produce_to("orders", 0, batch));
      disk_ = first.io().disk().clone();
    }
    sim_.reset();
    sim_ = std::make_unique<SimBroker>(&adjust, disk_->clone());
    inputs_ = 0;
  }

  /// A fuzzer cannot guess a topic id, so the seeds have a placeholder for that of "orders".
  std::vector<std::byte> with_topic_id(std::span<const std::byte> input) const {
    constexpr std::string_view kPlaceholder = "orders-topic-id!";
    const auto placeholder = std::as_bytes(std::span(kPlaceholder));
    std::vector<std::byte> bytes(input.begin(), input.end());
    const Topic* const topic = sim_->broker().topics().find("orders");
    if (topic == nullptr) return bytes;
    const auto id = std::as_bytes(std::span(topic->id));
    for (auto at = bytes.begin(); at != bytes.end();) {
      at = std::search(at, bytes.end(), placeholder.begin(), placeholder.end());
      if (at != bytes.end()) at = std::copy(id.begin(), id.end(), at);
    }
    return bytes;
  }

  void send(SimClient& client, std::span<const std::byte> bytes) const {
    const auto memory = std::make_shared<RequestMemory>(sim_->broker().loop(), kRequestBytesMax);
    FrameReader reader(*memory, kRequestBytesMax);
    while (!bytes.empty() && !client.is_closed()) {
      const std::span<std::byte> room = reader.room();
      const std::size_t count = std::min(room.size(), bytes.size());
      std::copy_n(bytes.begin(), count, room.begin());
      reader.received(count);
      bytes = bytes.subspan(count);
      Frame frame;
      while (reader.next(frame) == FrameReader::Next::kFrame)
        client.send_bytes({frame.bytes().begin(), frame.bytes().end()});
    }
  }

  /// Its topic has a new name each time: inputs do not know it.
  std::string check_honest_client() {
    const std::string topic = "honest-" + std::to_string(++checks_);
    Offset offset = kNoOffset;
    {
      SimClient client(*sim_);
      create_topic(client, topic);
      Buffer batch = batch_of({topic});
      const auto stored = client.call<ProduceResponse>(kProduce, 7, produce_to(topic, 0, batch));
      offset = stored.topics.at(0).partitions.at(0).base_offset;
    }
    sim_->restart();
    SimClient client(*sim_);
    const auto found = client.call<FetchPartitionsResponse>(kFetch, 11, fetch_from(topic, offset));
    const std::vector<std::string> values = values_of(found.topics.at(0).partitions.at(0));
    return values == std::vector{topic} ? "" : "an honest client's record is gone; ";
  }

  std::shared_ptr<SimDisk> disk_;
  std::unique_ptr<SimBroker> sim_;
  int inputs_ = 0;
  int checks_ = 0;
};

}  // namespace oncelog::tools::broker
