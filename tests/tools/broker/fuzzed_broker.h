// A broker that gets whatever bytes somebody has for it.
//
// It lives for many inputs, because opening one takes as long as serving hundreds. In the end it
// has to serve an honest client, and to have its record after a restart. A finding may thus need
// the inputs before it: the fuzzer's seed brings them back.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tests/tools/broker/fuzz_placeholders.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/frame_reader.h"

namespace oncelog::tools::broker {

class FuzzedBroker {
 public:
  /// Sends the requests in `bytes` and lets the broker run briefly. Returns the faults found.
  std::string feed(std::span<const std::byte> bytes) {
    std::string faults;
    if (!sim_ || ++inputs_ > kInputsMax || sim_->io().operation_count() > kOperationsMax) {
      if (sim_) faults = check_honest_client();
      begin_anew();
    }
    std::list<SimClient> clients;
    clients.emplace_back(*sim_);
    // An earlier input may have deleted the topic that the seeds use.
    if (sim_->broker().topics().find("orders") == nullptr)
      create_topic(clients.back(), "orders", 2);
    send(clients, bytes);
    sim_->run_for(kRunMs);
    for (const SimClient& client : clients)
      faults += client.faults();
    return faults;
  }

  /// Whether a session has accepted a request of this version.
  bool has_reached(std::int16_t api, std::int16_t version) const {
    return reached_.contains({api, version});
  }
  SimBroker& sim() { return *sim_; }

 private:
  static constexpr std::int64_t kRunMs = 5;
  static constexpr std::size_t kRequestBytesMax = std::size_t{1} << 20;
  static constexpr int kInputsMax = 1000;
  static constexpr std::uint64_t kOperationsMax = 20'000;  // topics have come and gone

  static void adjust(BrokerOptions& options) { options.partitions_max = 8; }

  /// From a copy of a disk on which there is a topic with records, and a transactional id.
  void begin_anew() {
    if (!disk_) {
      SimBroker first(&adjust);
      SimClient client(first);
      create_topic(client, "orders", 2);
      Buffer batch = batch_of({"a", "b"});
      client.call<ProduceResponse>(kProduce, 7, produce_to("orders", 0, batch));
      client.call<InitProducerIdResponse>(kInitProducerId, 4,
                                          InitProducerIdRequest{"orders", 60'000, {}});
      disk_ = first.io().disk().clone();
    }
    sim_.reset();
    sim_ = std::make_unique<SimBroker>(&adjust, disk_->clone());
    inputs_ = 0;
  }

  /// While a request such as JoinGroup blocks its connection, the next ones use a new connection.
  void send_request(std::list<SimClient>& clients, std::span<std::byte> request) {
    if (!clients.back().is_ready()) clients.emplace_back(*sim_);
    SimClient& client = clients.back();
    client.send_bytes({request.begin(), request.end()});
    const std::int64_t until_ms = sim_->now_ms() + kRunMs;
    sim_->run_until(
        [&] { return client.is_ready() || client.is_closed() || sim_->now_ms() >= until_ms; });
    Wire in(request, {});
    RequestHeader header;
    describe(in, header);
    if (!client.is_closed()) reached_.emplace(header.api, header.version);
  }

  void send(std::list<SimClient>& clients, std::span<const std::byte> bytes) {
    FuzzPlaceholders placeholders(*sim_);
    const auto memory = std::make_shared<RequestMemory>(sim_->broker().loop(), kRequestBytesMax);
    FrameReader reader(*memory, kRequestBytesMax);
    while (!bytes.empty() && !clients.back().is_closed()) {
      const std::span<std::byte> room = reader.room();
      const std::size_t count = std::min(room.size(), bytes.size());
      std::copy_n(bytes.begin(), count, room.begin());
      reader.received(count);
      bytes = bytes.subspan(count);
      Frame frame;
      while (!clients.back().is_closed() && reader.next(frame) == FrameReader::Next::kFrame) {
        placeholders.fill(frame.bytes());
        send_request(clients, frame.bytes());
      }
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
  std::set<std::pair<std::int16_t, std::int16_t>> reached_;
  int inputs_ = 0;
  int checks_ = 0;
};

}  // namespace oncelog::tools::broker
