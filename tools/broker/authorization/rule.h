// The form of an authorization rule. Each row of the API table names one.
//
//   void authorize_heartbeat(const Access&, HeartbeatRequest, Reply<HeartbeatResponse>,
//                            Next<HeartbeatRequest, HeartbeatResponse> next);
//
// A rule runs before its handler, and only if the broker has an authorizer. It either replies
// itself, or calls `next` before it returns. It may first remove the refused parts of the request,
// and wrap the reply to add their errors or to filter the response.
#pragma once

#include <utility>
#include <vector>

#include "tools/broker/authorization/access.h"
#include "tools/broker/protocol/errors.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

/// Calls the handler. LIFETIME  valid until the rule returns.
template <class Request, class Response>
struct Next {
  void (*handler)(void* services, const RequestContext&, Request, Reply<Response>);
  void* services;  ///< the interface that the handler takes
  const RequestContext& context;

  void operator()(Request request, Reply<Response> reply) const {
    handler(services, context, std::move(request), std::move(reply));
  }
};

template <class Request, class Response>
using Rule = void (*)(const Access&, Request, Reply<Response>, Next<Request, Response>);

/// The rule of the APIs that a client needs in order to authenticate.
template <class Request, class Response>
void open_to_all(const Access&, Request request, Reply<Response> reply,
                 Next<Request, Response> next) {
  next(std::move(request), std::move(reply));
}

/// The rule of an API that needs one operation on the cluster and has a top-level error.
template <AclOperation kOperation, class Request, class Response>
void needs_cluster(const Access& access, Request request, Reply<Response> reply,
                   Next<Request, Response> next) {
  if (access.allows_cluster(kOperation)) return next(std::move(request), std::move(reply));
  Response response;
  response.error = KafkaError::kClusterAuthorizationFailed;
  reply(std::move(response));
}

/// Removes the parts for which `is_allowed(part)` is false, and returns them. It decides once for
/// each part, keeps the order, and does not allocate if all are allowed.
template <class Part, class IsAllowed>
std::vector<Part> take_refused(std::vector<Part>& parts, const IsAllowed& is_allowed) {
  std::vector<Part> refused;
  auto kept = parts.begin();
  for (Part& part : parts) {
    if (!is_allowed(std::as_const(part))) {
      refused.push_back(std::move(part));
      continue;
    }
    if (!refused.empty()) *kept = std::move(part);
    ++kept;
  }
  parts.erase(kept, parts.end());
  return refused;
}

/// A reply that calls `amend(response)` before it passes the response to `reply`.
template <class Response, class Amend>
Reply<Response> amended(Reply<Response> reply, Amend amend) {
  return [reply = std::move(reply), amend = std::move(amend)](Response response) mutable {
    amend(response);
    reply(std::move(response));
  };
}

/// A reply that appends `extra` to the response's `list`.
template <class Response, class Element>
Reply<Response> with_appended(Reply<Response> reply, std::vector<Element> Response::*list,
                              std::vector<Element> extra) {
  if (extra.empty()) return reply;
  return amended(std::move(reply), [list, extra = std::move(extra)](Response& response) mutable {
    for (Element& element : extra)
      (response.*list).push_back(std::move(element));
  });
}

}  // namespace oncelog::tools::broker
