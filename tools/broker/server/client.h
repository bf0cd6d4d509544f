// A minimal Kafka client on the broker's codecs, for benchmarks and tests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/net/descriptor.h"
#include "tools/broker/protocol/wire.h"
#include "tools/broker/server/apis.h"

namespace oncelog::tools::broker {

/// The beginning of a request: its length, still to be set by `end_frame`, and the header.
Wire begin_request(const RequestHeader& header);
/// Returns a decoder at the body of a response. It borrows `frame`.
Wire open_answer(std::int16_t api, std::int16_t version, std::span<std::byte> frame);

template <class Request>
std::vector<std::byte> encode_request(const RequestHeader& header, Request request) {
  Wire wire = begin_request(header);
  describe(wire, request);
  return end_frame(std::move(wire).take()).bytes;
}

/// kCorruptBatch when the response cannot be read.
template <class Response>
Result<Response> decode_answer(std::int16_t api, std::int16_t version, std::span<std::byte> frame) {
  Wire wire = open_answer(api, version, frame);
  Response response;
  describe(wire, response);
  if (!wire.ok()) return make_error(ErrorCode::kCorruptBatch, wire.fault());
  return response;
}

/// A connection that waits for each response. THREADS  one at a time.
class Client {
 public:
  /// This and every call fail with kBusy if the broker is silent for `timeout_ms`; 0: no limit.
  /// The connection is then unusable.
  static Result<Client> connect(const std::string& host, std::int32_t port,
                                std::int64_t timeout_ms = 0);

  /// Records of the response are valid until the next call.
  template <class Response, class Request>
  Result<Response> call(std::int16_t api, std::int16_t version, Request request) {
    ONCELOG_TRY(exchange(encode_request({api, version, ++correlation_, "oncelog"}, request)));
    return decode_answer<Response>(api, version, response_);
  }

 private:
  explicit Client(Descriptor socket) : socket_(std::move(socket)) {}
  Status exchange(std::span<const std::byte> request);
  Status receive(std::span<std::byte> into) const;

  Descriptor socket_;
  std::int32_t correlation_ = 0;
  std::vector<std::byte> response_;  // the whole frame
};

}  // namespace oncelog::tools::broker
