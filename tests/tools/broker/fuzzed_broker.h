// A broker that gets whatever bytes somebody has for it.
//
// It lives for many inputs, because opening one takes as long as serving hundreds. In the end it
// has to serve an honest client, and to have its record after a restart. A finding may thus need
// the inputs before it: the fuzzer's seed brings them back.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tests/tools/broker/fuzz_placeholders.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sasl/fuzzed_login.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/server/frame_reader.h"

namespace oncelog::tools::broker {

class FuzzedBroker {
 public:
  /// How an input reaches the broker, which has an authorizer. It is selected by the first byte of
  /// the first correlation id, modulo 4, so one mutation moves any seed to another route.
  enum Route : std::uint8_t {
    kSuperUser,
    kRestricted,  ///< as alice, who may read and write "orders"
    kSasl,        ///< through the SASL listener
    kPeer,  ///< the frames after the first are responses to a login; the byte / 4 is the mechanism
  };
  static constexpr std::size_t kRoutePosition = 8;

  /// Sends the requests in `bytes` and lets the broker run briefly. Returns the faults found.
  std::string feed(std::span<const std::byte> bytes) {
    const unsigned selector =
        bytes.size() > kRoutePosition ? std::to_integer<unsigned>(bytes[kRoutePosition]) : 0;
    const auto route = static_cast<Route>(selector % 4);
    if (route == kPeer) return feed_peer(bytes, kSaslMechanisms.at(selector / 4 % 3));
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
    if (route == kSasl) {
      faults += feed_sasl(bytes);
    } else {
      principal_ = route == kRestricted ? "User:alice" : kAnonymous;
      if (route == kRestricted) clients.emplace_back(*sim_, principal_);
      FuzzPlaceholders placeholders(*sim_);
      for_each_frame(bytes, [&](std::span<std::byte> frame) {
        placeholders.fill(frame);
        send_request(clients, frame);
        return !clients.back().is_closed();
      });
    }
    sim_->run_for(kRunMs);
    for (const SimClient& client : clients)
      faults += client.faults();
    return faults;
  }

  /// Whether a session has accepted a request of this version.
  bool has_reached(std::int16_t api, std::int16_t version) const {
    return reached_.contains({api, version});
  }
  /// Whether the latest input of the route kSasl or kPeer completed a login.
  bool has_logged_in() const { return has_logged_in_; }
  SimBroker& sim() { return *sim_; }

 private:
  static constexpr std::int64_t kRunMs = 5;
  static constexpr std::size_t kRequestBytesMax = std::size_t{1} << 20;
  static constexpr int kInputsMax = 1000;
  static constexpr std::uint64_t kOperationsMax = 20'000;  // topics have come and gone

  static void adjust(BrokerOptions& options) {
    options.partitions_max = 8;
    options.security.authorizer = {true, {kAnonymous, "User:admin"}};
    options.security.failed_authentication_delay_ms = 1;
    add_sasl_listener(options).reauthentication_ms = FuzzedSaslClient::kSessionMs;
  }

  void add_acls() {
    SecurityChange change;
    for (const ResourceType type :
         {ResourceType::kTopic, ResourceType::kGroup, ResourceType::kTransactionalId}) {
      for (const AclOperation operation : {AclOperation::kRead, AclOperation::kWrite}) {
        change.acls.push_back({{type, "orders", PatternType::kLiteral, "User:alice", "*", operation,
                                AclPermission::kAllow}});
      }
    }
    sim_->broker().security().apply(change);
  }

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
    add_acls();
    inputs_ = 0;
  }

  /// While a request such as JoinGroup blocks its connection, the next ones use a new connection.
  void send_request(std::list<SimClient>& clients, std::span<std::byte> request) {
    if (!clients.back().is_ready()) clients.emplace_back(*sim_, principal_);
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

  /// Passes each frame, without its length, until `take` returns false.
  template <class Take>
  void for_each_frame(std::span<const std::byte> bytes, const Take& take) {
    const auto memory = std::make_shared<RequestMemory>(kRequestBytesMax);
    FrameReader reader(*memory, kRequestBytesMax);
    while (!bytes.empty()) {
      const std::span<std::byte> room = reader.room();
      const std::size_t count = std::min(room.size(), bytes.size());
      std::copy_n(bytes.begin(), count, room.begin());
      reader.received(count);
      bytes = bytes.subspan(count);
      for (Frame frame; reader.next(frame) == FrameReader::Next::kFrame; frame = {}) {
        if (!take(frame.bytes())) return;
      }
    }
  }

  std::string feed_sasl(std::span<const std::byte> bytes) {
    add_scram_users(sim_->broker());  // an earlier input may have changed them
    FuzzPlaceholders placeholders(*sim_);
    FuzzedSaslClient client(*sim_);
    std::string faults;
    for_each_frame(bytes, [&](std::span<std::byte> frame) {
      placeholders.fill(frame);
      faults += client.send(frame);
      return client.is_ready();
    });
    has_logged_in_ = client.is_authenticated();
    return faults;
  }

  std::string feed_peer(std::span<const std::byte> bytes, SaslMechanism mechanism) {
    std::deque<std::vector<std::byte>> responses;
    for_each_frame(bytes, [&](std::span<std::byte> frame) {
      responses.emplace_back(frame.begin(), frame.end());
      return true;
    });
    if (!responses.empty()) responses.pop_front();
    std::string faults = peer_.feed(mechanism, std::move(responses));
    has_logged_in_ = peer_.has_request();
    return faults;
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
  FuzzedSaslServer peer_;
  std::string principal_;  // of this input's connections
  bool has_logged_in_ = false;
  int inputs_ = 0;
  int checks_ = 0;
};

}  // namespace oncelog::tools::broker
