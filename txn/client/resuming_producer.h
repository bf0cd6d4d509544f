// Lists the producers of this process that have `ProducerOptions::reopen`. They outlive their store
// and continue their transactions in the next one, so `Backend::open` must not abort those.
//
// THREADS  any.
#pragma once

#include <vector>

#include "oncelog/types.h"

namespace oncelog {

class ResumingProducer {
 public:
  static std::vector<ProducerId> all();

  ResumingProducer() = default;
  ResumingProducer(const ResumingProducer&) = delete;
  ResumingProducer& operator=(const ResumingProducer&) = delete;
  ~ResumingProducer() { set(kNoProducerId); }

  /// Lists `id` in place of this object's previous one.
  void set(ProducerId id);

 private:
  ProducerId id_ = kNoProducerId;
};

}  // namespace oncelog
