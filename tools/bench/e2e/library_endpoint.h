// The library as an endpoint: `Producer` and `Consumer` on a temporary store.
#pragma once

#include <memory>
#include <string>

#include "oncelog/store.h"

#include "tools/bench/e2e/endpoint.h"

namespace oncelog::tools::bench {

/// The store is created under `parent` and removed with the endpoint. A batch is retried for
/// `timeout_ms`.
Result<std::unique_ptr<Endpoint>> open_library_endpoint(const std::string& parent,
                                                        CommitStrategy commit,
                                                        Durability durability, int timeout_ms);

}  // namespace oncelog::tools::bench
