// The APIs that the broker speaks: one table.
//
// A handler is a function of the request:
//
//   void heartbeat(Broker&, const RequestContext&, HeartbeatRequest, Reply<HeartbeatResponse>);
//
// and its messages are structs with a `describe` (wire.h). A reply of std::optional<Response> that
// holds nothing sends nothing. Each row also names an authorization rule (authorization/rule.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tools/broker/protocol/wire.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

class Broker;

/// Of the length in front of each request and answer, which does not count itself.
inline constexpr std::size_t kLengthBytes = 4;

/// What every request begins with.
struct RequestHeader {
  std::int16_t api = 0;
  std::int16_t version = 0;
  std::int32_t correlation = 0;  ///< comes back with the answer
  std::optional<std::string> client_id;
};
void describe(Wire& wire, RequestHeader& it);

/// The `flexible_from` of an API that has no flexible version.
inline constexpr std::int16_t kNotFlexible = INT16_MAX;

struct Api {
  /// Reads the request and has it answered. False when it cannot be read: `in` says why.
  using Serve = bool (*)(Broker& broker, const RequestContext& context, Wire& in, Wire out,
                         std::function<void(Encoded)> reply);

  std::int16_t key = 0;
  std::string_view name;
  std::int16_t lowest = 0;  ///< version
  std::int16_t highest = 0;
  std::int16_t flexible_from = 0;  ///< first version with compact fields and tags
  Serve serve = nullptr;

  WireFormat format(std::int16_t version) const { return {version, version >= flexible_from}; }
};

/// The `serve` of an API whose requests a member of a cluster passes to the controller.
/// The controller authorizes them for the client's principal.
inline constexpr Api::Serve kForwarded = nullptr;

/// Those of a single node, by key.
std::span<const Api> apis();
/// Null when there is none.
const Api* find_api(std::int16_t key);
/// As `find_api`, for a member of a cluster.
const Api* find_member_api(std::int16_t key);

inline constexpr std::int16_t kProduceKey = 0;
inline constexpr std::int16_t kApiVersionsKey = 18;
/// What a client gets that asks for the versions in one that we do not speak: an answer of version
/// 0, from which it learns how to ask.
Encoded refuse_api_versions(const RequestHeader& request);

/// The beginning of an answer: its length, still to be set, and the header.
Wire begin_answer(const Api& api, const RequestHeader& request);
/// Sets the length of an answer or a request.
Encoded end_frame(Encoded frame);

}  // namespace oncelog::tools::broker
