// ApiVersions, in version 0, which every broker accepts.
#include "tools/bench/workloads/broker_versions.h"

#include <algorithm>
#include <string>

#include "tools/broker/protocol/error_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {

Result<BrokerVersions> BrokerVersions::ask(broker::Client& client) {
  ONCELOG_TRY_ASSIGN(auto response, client.call<broker::ApiVersionsResponse>(
                                        broker::kApiVersionsKey, 0, broker::ApiVersionsRequest()));
  if (response.error == broker::KafkaError::kNone) return BrokerVersions{std::move(response.apis)};
  return make_error(ErrorCode::kIo, text("the broker returned {} for ApiVersions",
                                         broker::error_name(response.error)));
}

Result<std::int16_t> BrokerVersions::choose(const BenchApi& api) const {
  if (apis.empty()) return api.preferred;
  const auto found = std::ranges::find(apis, api.key, &broker::ApiVersionsResponse::Api::key);
  if (found != apis.end()) {
    const std::int16_t lowest = std::max(api.lowest, found->lowest);
    const std::int16_t highest = std::min(api.highest, found->highest);
    if (lowest <= highest) return std::clamp(api.preferred, lowest, highest);
  }
  const broker::Api* const known = broker::find_api(api.key);
  const std::string offered =
      found == apis.end() ? "no version" : text("versions {} to {}", found->lowest, found->highest);
  return make_error(
      ErrorCode::kUnsupported,
      text("the broker supports {} of {}, but the benchmark needs one of {} to {}", offered,
           known != nullptr ? known->name : "a request", api.lowest, api.highest));
}

}  // namespace oncelog::tools::bench
