// Options of recovery and of the producer state.
#include "txn/log/state/recovery_options.h"

#include "txn/log/settings/settings_file.h"

namespace oncelog {

RecoverOptions recover_options_of(const LogOptions& options) {
  RecoverOptions recover;
  recover.on_damage = options.on_damage;
  recover.on_holed_tail = options.on_holed_tail;
  recover.index_interval_bytes = options.index_interval_bytes;
  recover.segment_index_bytes = options.segment_index_bytes;
  recover.producers = producer_options_of(options);
  recover.hashes_batches = options.duplicate_search;
  recover.is_compacted = options.cleanup_compact;
  recover.is_tiered = options.remote_storage_enable;
  return recover;
}

RecoverOptions offline_recover_options(FileSystem& files, const std::string& directory) {
  RecoverOptions recover;
  if (const auto stored = load_settings(files, directory); stored.ok() && *stored) {
    recover.is_compacted = (*stored)->cleanup_compact;
    recover.is_tiered = (*stored)->remote_storage_enable;
  }
  return recover;
}

ProducerStateOptions producer_options_of(const LogOptions& options) {
  ProducerStateOptions producers;
  producers.expiration_ms = options.producer_expiration_ms;
  producers.producers_max = options.producers_max;
  producers.verification = options.txn_verification;
  return producers;
}

}  // namespace oncelog
