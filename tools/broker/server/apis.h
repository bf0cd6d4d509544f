// The table of supported APIs.
//
// A handler is a function of the request:
//
//   void end_txn(CoordinatorServices&, const RequestContext&, EndTxnRequest,
//                Reply<EndTxnResponse>);
//
// and its messages are structs with a `describe` (wire.h). A reply of std::optional<Response> that
// holds nothing sends nothing. Each row also names an authorization rule (authorization/rule.h).
//
// Produce starts at version 0, because librdkafka otherwise disables compression.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tools/broker/protocol/wire.h"
#include "tools/broker/requests/frame.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

class Broker;

/// The `flexible_from` of an API that has no flexible version.
inline constexpr std::int16_t kNotFlexible = INT16_MAX;

struct Api {
  /// Decodes the request and starts its handler. Returns false if it is invalid; `in` has the
  /// cause.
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

inline constexpr std::int16_t kFetchKey = 1;
/// The response to an unsupported version of ApiVersions: version 0, with the supported ranges.
Encoded refuse_api_versions(const RequestHeader& request);

/// Starts a response: a placeholder for its length, and its header.
Wire begin_response(const Api& api, const RequestHeader& request);

}  // namespace oncelog::tools::broker
