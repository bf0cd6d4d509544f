// Requests that carry several groups or transactions. Each part goes to the handler for one.
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"
#include "tools/broker/requests/repeated.h"

namespace oncelog::tools::broker {
namespace {

/// Calls `handle` for all parts concurrently, then `reply` with their responses in request order.
/// `request_key` identifies a part and is copied to the `response_key` of its response.
template <class Request, class Response, class Batch, class Handle>
void handle_parts(std::vector<Request> parts, std::string Request::*request_key,
                  std::string Response::*response_key, const Handle& handle,
                  const Reply<Batch>& reply) {
  struct Progress {
    std::vector<Response> responses;
    std::size_t pending = 0;
    Reply<Batch> finish;
  };
  drop_repeated(parts, [&](const Request& part) { return part.*request_key; });
  if (parts.empty()) return reply({});
  const auto progress = std::make_shared<Progress>(
      Progress{std::vector<Response>(parts.size()), parts.size(), reply});
  for (std::size_t i = 0; i < parts.size(); ++i) {
    Reply<Response> collect = [progress, i, response_key,
                               key = parts[i].*request_key](Response response) {
      response.*response_key = key;
      progress->responses[i] = std::move(response);
      if (--progress->pending == 0) progress->finish(Batch{std::move(progress->responses)});
    };
    handle(std::move(parts[i]), std::move(collect));
  }
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers share one signature.

void offset_fetch_batch(CoordinatorServices& broker, const RequestContext& context,
                        OffsetFetchBatchRequest request, Reply<OffsetFetchBatchResponse> reply) {
  const auto handle = [&](OffsetFetchRequest part, Reply<OffsetFetchResponse> done) {
    offset_fetch(broker, context, std::move(part), std::move(done));
  };
  handle_parts(std::move(request.groups), &OffsetFetchRequest::group, &OffsetFetchResponse::group,
               handle, reply);
}

void add_partitions_batch(CoordinatorServices& broker, const RequestContext& context,
                          AddPartitionsBatchRequest request,
                          Reply<AddPartitionsBatchResponse> reply) {
  const auto handle = [&](AddPartitionsToTxnRequest part, Reply<AddPartitionsToTxnResponse> done) {
    add_partitions_to_txn(broker, context, std::move(part), std::move(done));
  };
  handle_parts(std::move(request.transactions), &AddPartitionsToTxnRequest::transactional_id,
               &AddPartitionsToTxnResponse::transactional_id, handle, reply);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
