// The broker on the simulated machine: one thread, time that moves only when nothing else does, and
// clients without sockets.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"

#include "tools/broker/broker.h"
#include "tools/broker/server/apis.h"
#include "tools/broker/server/client.h"
#include "tools/torture/cluster/machines/memory_connection.h"
#include "tools/torture/cluster/machines/sim_loop.h"

namespace oncelog::tools::broker {

class SimBroker {
 public:
  explicit SimBroker(const std::function<void(BrokerOptions&)>& adjust = {},
                     std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>(),
                     std::shared_ptr<FaultPlan> faults = nullptr);
  SimBroker(const SimBroker&) = delete;
  SimBroker& operator=(const SimBroker&) = delete;
  ~SimBroker();

  Broker& broker() { return *broker_; }
  /// For the next start.
  BrokerOptions& options() { return options_; }
  SimIo& io() { return *io_; }
  std::int64_t now_ms() { return clock_->wall_ms(); }
  /// Lets everything go on until `done`; false when that takes longer than a minute of its time.
  bool run_until(const std::function<bool()>& done);
  /// So long, and what falls into that time happens.
  void run_for(std::int64_t ms);

  /// Ends cleanly and begins anew.
  void restart();
  /// The process dies; memory is gone, the page cache stays. Begins anew.
  void kill();
  /// The same without the new beginning, and its outcome.
  void end_process();
  Status start();

 private:
  BrokerOptions options_;
  std::shared_ptr<SimDisk> disk_;
  std::shared_ptr<FaultPlan> faults_;
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::uint64_t lives_ = 0;
  std::shared_ptr<SimIo> io_;
  std::unique_ptr<SimLoop> loop_;
  std::unique_ptr<Broker> broker_;
};

/// Speaks to the broker by the same descriptions of messages, from the other side.
class SimClient final : public MemoryConnection {
 public:
  /// `principal` is as from a client certificate.
  explicit SimClient(SimBroker& broker, std::string principal = kAnonymous,
                     std::string listener = {});
  SimClient(const SimClient&) = delete;
  SimClient& operator=(const SimClient&) = delete;
  ~SimClient() override = default;

  /// Sends a request and waits for its answer; nothing when the connection was closed instead.
  template <class Response, class Request>
  std::optional<Response> try_call(std::int16_t api, std::int16_t version, Request request) {
    send_request(api, version, std::move(request));
    if (!sim_.run_until([this] { return !answers_.empty() || closed_; })) return std::nullopt;
    if (answers_.empty()) return std::nullopt;
    return take_answer<Response>(api, version);
  }
  template <class Response, class Request>
  Response call(std::int16_t api, std::int16_t version, Request request) {
    return try_call<Response>(api, version, std::move(request)).value();
  }
  /// Only sends. Requests wait here until the session takes them.
  template <class Request>
  std::int32_t send_request(std::int16_t api, std::int16_t version, Request request) {
    const std::vector<std::byte> frame =
        encode_request({api, version, ++correlation_, "test"}, std::move(request));
    send_bytes({frame.begin() + 4, frame.end()});
    return correlation_;
  }
  /// A request without its length.
  void send_bytes(const std::vector<std::byte>& request) { receive(request); }

  /// The first answer that has come and was not taken. Its records stay valid until the next.
  template <class Response>
  Response take_answer(std::int16_t api, std::int16_t version) {
    taken_ = std::move(answers_.front());
    answers_.pop_front();
    Wire header(taken_, {});
    std::int32_t length = 0;
    header.int32(length);
    header.int32(last_correlation_);
    const Result<Response> response = decode_answer<Response>(api, version, taken_);
    if (!response.ok() || length + 4 != std::ssize(taken_)) {
      faults_ += "an answer cannot be read; ";
      return {};
    }
    return *response;
  }
  /// The same as a whole frame.
  std::vector<std::byte> take_frame() {
    std::vector<std::byte> frame = std::move(answers_.front());
    answers_.pop_front();
    return frame;
  }
  std::size_t answer_count() const { return answers_.size(); }
  std::int32_t last_correlation() const { return last_correlation_; }
  /// The bytes of all responses that were sent as file ranges.
  std::int64_t file_bytes() const { return file_bytes_; }
  bool is_closed() const { return closed_; }
  const std::string& closed_why() const { return why_; }
  const std::string& faults() const { return faults_; }

 private:
  void on_response(const Encoded& response) override;
  void on_closed(const std::string& why) override;

  SimBroker& sim_;
  std::deque<std::vector<std::byte>> answers_;
  std::vector<std::byte> taken_;
  std::int32_t correlation_ = 0;
  std::int32_t last_correlation_ = 0;
  std::int64_t file_bytes_ = 0;
  bool closed_ = false;
  std::string why_;
  std::string faults_;
};

}  // namespace oncelog::tools::broker
