// Fetch for a follower: its offsets acknowledge records, and it reads past the high watermark.
#pragma once

#include "tools/broker/handlers/records/services.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

/// Responds as soon as there is any batch, whatever `bytes_min` asks for: producers wait for it.
/// REQUIRES: the broker is a member of a cluster.
void fetch_for_follower(RecordServices& broker, const RequestContext& context,
                        const FetchPartitionsRequest& request,
                        Reply<FetchPartitionsResponse> reply);

}  // namespace oncelog::tools::broker
