// The process's list of producers that can reopen their store.
#include "txn/client/resuming_producer.h"

#include <set>

#include "storage/base/thread_annotations.h"

namespace oncelog {
namespace {

struct ResumingIds {
  Mutex mutex;
  std::multiset<ResumingProducer::Entry> ids ONCELOG_GUARDED_BY(mutex);
};

/// Never destroyed, because a producer may have static storage.
ResumingIds& resuming_ids() {
  static auto* const listed = new ResumingIds;
  return *listed;
}

std::thread::id simulation_of(Io& io) {
  return io.has_threads() ? std::thread::id() : std::this_thread::get_id();
}

}  // namespace

std::vector<ProducerId> ResumingProducer::all(Io& io) {
  std::vector<ProducerId> ids;
  ResumingIds& listed = resuming_ids();
  const MutexLock lock(listed.mutex);
  for (const auto& [id, simulation] : listed.ids) {
    if (simulation == simulation_of(io)) ids.push_back(id);
  }
  return ids;
}

void ResumingProducer::set(ProducerId id, Io& io) {
  replace({id, simulation_of(io)});
}

void ResumingProducer::replace(const Entry& entry) {
  if (entry == entry_) return;
  ResumingIds& listed = resuming_ids();
  const MutexLock lock(listed.mutex);
  if (entry.first != kNoProducerId) listed.ids.insert(entry);
  if (entry_.first != kNoProducerId) listed.ids.erase(listed.ids.find(entry_));
  entry_ = entry;
}

}  // namespace oncelog
