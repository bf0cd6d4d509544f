// The options and the response queue of one request of librdkafka's admin API.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "tools/common/kafka_client/client.h"
#include "tools/common/text.h"

namespace oncelog::tools::kafka_client {

class AdminRequest {
 public:
  AdminRequest(const Client& client, std::string action)
      : AdminRequest(client, std::move(action), client.timeout_ms()) {}
  AdminRequest(const Client& client, std::string action, int timeout_ms)
      : client_(client),
        action_(std::move(action)),
        options_(rd().rd_kafka_AdminOptions_new(client.get(), RD_KAFKA_ADMIN_OP_ANY),
                 rd().rd_kafka_AdminOptions_destroy),
        queue_(rd().rd_kafka_queue_new(client.get()), rd().rd_kafka_queue_destroy) {
    rd().rd_kafka_AdminOptions_set_request_timeout(options(), timeout_ms, nullptr, 0);
    rd().rd_kafka_AdminOptions_set_operation_timeout(options(), timeout_ms, nullptr, 0);
  }
  rd_kafka_AdminOptions_t* options() const { return options_.get(); }
  rd_kafka_queue_t* queue() const { return queue_.get(); }
  Status check(rd_kafka_resp_err_t code, const char* detail) const {
    return client_.check(action_, code, detail);
  }

  /// Waits for the response and returns its only item, which lives as long as this request.
  template <class Item>
  Result<const Item*> await(const Item** (*items_of)(const rd_kafka_event_t*, std::size_t*)) {
    while (!response_)  // the request timeout also produces a response
      response_.reset(rd().rd_kafka_queue_poll(queue(), client_.timeout_ms()));
    ONCELOG_TRY(check(rd().rd_kafka_event_error(response_.get()),
                      rd().rd_kafka_event_error_string(response_.get())));
    std::size_t count = 0;
    const Item** const items = items_of(response_.get(), &count);
    if (count != 1)
      return make_error(ErrorCode::kIo,
                        text("cannot {}: the response has {} results", action_, count));
    return items[0];
  }

 private:
  const Client& client_;
  std::string action_;
  Owned<rd_kafka_AdminOptions_t> options_;
  Owned<rd_kafka_queue_t> queue_;
  Owned<rd_kafka_event_t> response_{nullptr, rd().rd_kafka_event_destroy};
};

}  // namespace oncelog::tools::kafka_client
