// Sends that never wait, for the C API.
#pragma once

#include <string_view>

#include "oncelog/producer.h"

namespace oncelog {

/// As `Producer::send`, if that would only add the record to a batch and succeed. Otherwise returns
/// false and has no effect, so `send` can follow and returns any error. It does no I/O, compresses
/// nothing, runs no callback, and takes no lock that is held during I/O.
[[nodiscard]] bool try_send(Producer& producer, const TopicPartition& partition,
                            const RecordInput& record);
/// The same for `Producer::send_to`. REQUIRES: the producer has no `ProducerOptions::reopen`.
[[nodiscard]] bool try_send_to(Producer& producer, std::string_view topic,
                               const RecordInput& record);

}  // namespace oncelog
