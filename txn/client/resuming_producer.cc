// The process's list of producers that can reopen their store.
#include "txn/client/resuming_producer.h"

#include <set>

#include "storage/base/thread_annotations.h"

namespace oncelog {
namespace {

struct ResumingIds {
  Mutex mutex;
  std::multiset<ProducerId> ids ONCELOG_GUARDED_BY(mutex);
};

/// Never destroyed, because a producer may have static storage.
ResumingIds& resuming_ids() {
  static auto* const listed = new ResumingIds;
  return *listed;
}

}  // namespace

std::vector<ProducerId> ResumingProducer::all() {
  ResumingIds& listed = resuming_ids();
  const MutexLock lock(listed.mutex);
  return {listed.ids.begin(), listed.ids.end()};
}

void ResumingProducer::set(ProducerId id) {
  if (id == id_) return;
  ResumingIds& listed = resuming_ids();
  const MutexLock lock(listed.mutex);
  if (id != kNoProducerId) listed.ids.insert(id);
  if (id_ != kNoProducerId) listed.ids.erase(listed.ids.find(id_));
  id_ = id;
}

}  // namespace oncelog
