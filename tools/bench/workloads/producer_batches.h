// Batches as the producer table sees them, for measuring it.
#pragma once

#include "index/producer_state.h"

namespace oncelog::tools::bench {

/// One record of a producer at epoch 0.
inline ProducerInput producer_batch(ProducerId producer, Sequence sequence, Offset offset) {
  ProducerInput input;
  input.header.base_offset = offset;
  input.header.record_count = 1;
  input.header.producer_id = producer;
  input.header.producer_epoch = 0;
  input.header.base_sequence = sequence;
  input.header.max_timestamp = offset;
  return input;
}

}  // namespace oncelog::tools::bench
