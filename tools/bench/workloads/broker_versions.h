// Chooses the version of each request that `bench broker` sends.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/server/client.h"

namespace oncelog::tools::bench {

/// The versions in which the benchmark can send a request.
struct BenchApi {
  std::int16_t key = 0;
  std::int16_t lowest = 0;
  std::int16_t preferred = 0;  ///< Kafka 2.4 to 4 support it, which keeps their results comparable
  std::int16_t highest = 0;
};

/// The versions that a broker supports. Until they are known, each request has its preferred one.
struct BrokerVersions {
  std::vector<broker::ApiVersionsResponse::Api> apis = {};

  /// Sends ApiVersions. Errors: those of `client`, and kIo for a Kafka error.
  static Result<BrokerVersions> ask(broker::Client& client);
  /// The common version that is closest to the preferred one. kUnsupported if there is none.
  Result<std::int16_t> choose(const BenchApi& api) const;

  template <class Response, class Request>
  Result<Response> call(broker::Client& client, const BenchApi& api, Request request) const {
    ONCELOG_TRY_ASSIGN(const std::int16_t version, choose(api));
    return client.call<Response>(api.key, version, std::move(request));
  }
};

}  // namespace oncelog::tools::bench
