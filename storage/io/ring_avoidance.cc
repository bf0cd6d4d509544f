// Records for each thread whether it avoids io_uring.
#include "storage/io/ring_avoidance.h"

namespace oncelog {
namespace {

thread_local bool is_ring_avoided = false;

}  // namespace

RingAvoidance::RingAvoidance(bool is_avoided) : was_avoided_(is_ring_avoided) {
  is_ring_avoided = was_avoided_ || is_avoided;
}

RingAvoidance::~RingAvoidance() {
  is_ring_avoided = was_avoided_;
}

bool RingAvoidance::is_active() {
  return is_ring_avoided;
}

}  // namespace oncelog
