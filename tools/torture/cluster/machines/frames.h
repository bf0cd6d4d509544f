// Decodes and encodes whole frames, for the simulated servers, clients and planted faults.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "tools/broker/protocol/wire.h"
#include "tools/broker/server/apis.h"

namespace oncelog::tools::broker::simulation {

/// The keys of the APIs that clients use.
namespace api {
inline constexpr std::int16_t kProduce = 0;
inline constexpr std::int16_t kFetch = 1;
inline constexpr std::int16_t kMetadata = 3;
inline constexpr std::int16_t kOffsetCommit = 8;
inline constexpr std::int16_t kOffsetFetch = 9;
inline constexpr std::int16_t kFindCoordinator = 10;
inline constexpr std::int16_t kCreateTopics = 19;
inline constexpr std::int16_t kDeleteRecords = 21;
inline constexpr std::int16_t kInitProducerId = 22;
inline constexpr std::int16_t kAddPartitionsToTxn = 24;
inline constexpr std::int16_t kAddOffsetsToTxn = 25;
inline constexpr std::int16_t kEndTxn = 26;
inline constexpr std::int16_t kWriteTxnMarkers = 27;
inline constexpr std::int16_t kTxnOffsetCommit = 28;
inline constexpr std::int16_t kAlterReplicaLogDirs = 34;
inline constexpr std::int16_t kConsumerHeartbeat = 68;
}  // namespace api

/// The APIs that only a controller serves are flexible in all versions.
inline WireFormat frame_format(const RequestHeader& header) {
  const Api* const known = find_api(header.api);
  return known != nullptr ? known->format(header.version) : WireFormat{header.version, true};
}

/// Reads or writes the length and header of a request. A writer leaves the length to `end_frame`.
inline void describe_request_start(Wire& wire, RequestHeader& header) {
  std::int32_t length = 0;
  wire.int32(length);
  describe(wire, header);
  wire.become(frame_format(header));
  wire.tags();
}

/// The same for a response. `request` needs its API and version.
inline void describe_response_start(Wire& wire, RequestHeader& request) {
  std::int32_t length = 0;
  wire.int32(length);
  wire.int32(request.correlation);
  wire.become(frame_format(request));
  if (request.api != kApiVersionsKey) wire.tags();
}

using DescribeStart = void (*)(Wire&, RequestHeader&);

template <class Body>
std::vector<std::byte> encode_frame(DescribeStart start, RequestHeader header, Body body) {
  Wire wire(WireFormat{});
  start(wire, header);
  describe(wire, body);
  return end_frame(std::move(wire).take()).bytes;
}

/// Nothing if the frame is malformed or has bytes left over. Record sets borrow `frame`.
template <class Body>
std::optional<Body> decode_frame(DescribeStart start, RequestHeader& header,
                                 std::span<std::byte> frame) {
  Wire wire(frame, {});
  start(wire, header);
  Body body;
  describe(wire, body);
  if (!wire.ok() || !wire.rest().empty()) return std::nullopt;
  return body;
}

}  // namespace oncelog::tools::broker::simulation
