// Lists the producers of this process that have `ProducerOptions::reopen`. They outlive their store
// and continue their transactions in the next one, so `Backend::open` must not abort those.
//
// THREADS  any.
#pragma once

#include <thread>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/types.h"

namespace oncelog {

class ResumingProducer {
 public:
  /// A simulated producer is listed with its thread, because concurrent simulations reuse ids.
  using Entry = std::pair<ProducerId, std::thread::id>;

  static std::vector<ProducerId> all(Io& io);

  ResumingProducer() = default;
  ResumingProducer(const ResumingProducer&) = delete;
  ResumingProducer& operator=(const ResumingProducer&) = delete;
  ~ResumingProducer() { replace({kNoProducerId, {}}); }

  /// Lists `id` in place of this object's previous one.
  void set(ProducerId id, Io& io);

 private:
  void replace(const Entry& entry);

  Entry entry_{kNoProducerId, {}};
};

}  // namespace oncelog
