// Fills in the values of a request that a fuzzer cannot guess: random ids and batch checksums.
// ProtocolVersionsTest.java writes the placeholders into the seeds.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/base/crc32c.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/handlers/coordinators/group_apis.h"

namespace oncelog::tools::broker {

/// Serves one input. The seeds' topic, group and transactional id are all named "orders".
class FuzzPlaceholders {
 public:
  explicit FuzzPlaceholders(SimBroker& sim) : sim_(sim) {}

  void fill(std::span<std::byte> request) {
    for (const std::span<std::byte> place : find_all(request, "orders-topic-id!")) {
      if (const Topic* const topic = sim_.broker().topics().find("orders"))
        std::ranges::copy(std::as_bytes(std::span(topic->id)), place.begin());
    }
    for (const std::span<std::byte> place : find_all(request, kMember)) {
      if (member_.empty()) member_ = join_new_group().substr(0, kMember.size());
      std::ranges::copy(std::as_bytes(std::span(member_)), place.begin());
    }
    for (const std::span<std::byte> place : find_all(request, "producer"))
      fill_producer(place);
    fill_checksums(request);
  }

 private:
  /// As long as the id of the static member "one".
  static constexpr std::string_view kMember = "one-00000000-00000000-00000000-00000000";

  /// The rest of the request from each occurrence of the placeholder.
  static std::vector<std::span<std::byte>> find_all(std::span<std::byte> request,
                                                    std::string_view placeholder) {
    const std::string_view chars(reinterpret_cast<const char*>(request.data()), request.size());
    std::vector<std::span<std::byte>> places;
    for (std::size_t at = chars.find(placeholder); at != std::string_view::npos;
         at = chars.find(placeholder, at + placeholder.size()))
      places.push_back(request.subspan(at));
    return places;
  }

  /// Recreates the group, because the seeds have generation 1. Returns the member id.
  std::string join_new_group() {
    enum Key : std::int16_t { kJoin = 11, kLeave = 13, kDescribeGroups = 15, kDeleteGroups = 42 };
    SimClient client(sim_);
    const auto described =
        client.call<DescribeGroupsResponse>(kDescribeGroups, 4, DescribeGroupsRequest{{"orders"}});
    LeaveGroupRequest leave{"orders", {}};
    for (const DescribeGroupsResponse::Member& member : described.groups.at(0).members)
      leave.members.push_back({member.id, member.instance});
    client.call<LeaveGroupResponse>(kLeave, 4, leave);
    const auto& groups = sim_.broker().groups().all();
    if (groups.contains("orders") && !groups.at("orders")->is_unused()) {
      // Member ids that were issued but never used are not listed, so they have to expire.
      sim_.io().clock().sleep_ns(std::int64_t{GroupOptions{}.session_timeout_max_ms} * 1'000'000);
      sim_.run_for(1);
    }
    client.call<DeleteGroupsResponse>(kDeleteGroups, 2, DeleteGroupsRequest{{"orders"}});
    const JoinGroupRequest join{"orders", 6000, 100, "", "one", "work", {{"even", "wishes"}}};
    return client.call<JoinGroupResponse>(kJoin, 5, join).member;
  }

  /// The epoch that follows the placeholder is relative to the producer's current epoch.
  void fill_producer(std::span<std::byte> place) {
    const Result<TransactionInfo> info = sim_.broker().coordinator().describe("orders");
    if (!info.ok()) return;
    store_be(place, 0, info->identity.id);
    const std::span<std::byte> epoch = place.subspan(sizeof(ProducerId));
    if (epoch.size() < sizeof(ProducerEpoch)) return;
    const int sum = load_be<ProducerEpoch>(epoch) + info->identity.epoch;
    store_be(epoch, 0, static_cast<ProducerEpoch>(sum));
  }

  /// An odd timeout keeps the checksums as they are, so that wrong ones are fuzzed too.
  static void fill_checksums(std::span<std::byte> request) {
    Wire in(request, {});
    RequestHeader header;
    describe(in, header);
    if (!in.ok() || header.api != kProduce) return;
    in.become(find_api(kProduce)->format(header.version));
    in.tags();
    ProduceRequest body;
    describe(in, body);
    if (!in.ok() || body.timeout_ms % 2 != 0) return;
    for (const ByTopic<ProduceRequest::Partition>& topic : body.topics) {
      for (const ProduceRequest::Partition& partition : topic.partitions) {
        const std::span<std::byte> batch = partition.records.bytes;
        if (batch.size() < batch_field::kCrc.end() ||
            batch[batch_field::kMagic.offset] != std::byte{2})
          continue;
        store_be(batch, batch_field::kCrc.offset, crc32c(batch.subspan(batch_field::kCrc.end())));
      }
    }
  }

  SimBroker& sim_;
  std::string member_;
};

}  // namespace oncelog::tools::broker
