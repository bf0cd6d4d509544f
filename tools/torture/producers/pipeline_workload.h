// A part of the producer workload of `torture sim`, in which new producers pipeline their batches
// into small queues.
//
// Like librdkafka, a producer takes the success of a batch as proof that its earlier ones are
// stored, and otherwise sends again from the first that failed. The log must end up with every
// batch once and in order, whatever has refused them: a queue, a full disk, a shortage of
// descriptors, a resignation, or corruption on the way. It has its own disk and random numbers.
#pragma once

#include "tools/torture/check/tally.h"
#include "tools/torture/producers/producer_workload.h"

namespace oncelog::torture {

Tally run_pipeline_workload(const ProducerRunOptions& options);

}  // namespace oncelog::torture
