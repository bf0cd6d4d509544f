// I/O errors for one simulated process: its journal fails, and sometimes a segment after that.
#pragma once

#include <cstddef>
#include <memory>

#include "oncelog/fault_io.h"
#include "oncelog/result.h"

#include "storage/sim/random.h"

namespace oncelog::torture {

class JournalFaults {
 public:
  /// Returns `io` with the faults that `arm` adds.
  std::shared_ptr<Io> wrap(std::shared_ptr<Io> io) const;
  /// Fails one of the next journal writes or syncs. Half of the time it also fails one of the next
  /// segment writes or syncs. Only the first call has an effect.
  void arm(sim::Random& random);

  bool journal_failed() const { return has_hit(0); }
  bool segment_failed() const { return has_hit(1); }
  /// Whether a valid call may return `error`. A failed journal alone explains none, because the
  /// logs then sync their own files.
  bool explains(const Error& error) const;

 private:
  bool has_hit(std::size_t rule) const;

  std::shared_ptr<FaultPlan> plan_ = std::make_shared<FaultPlan>();
  bool is_armed_ = false;
};

}  // namespace oncelog::torture
