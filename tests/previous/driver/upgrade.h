// The upgrade steps since the previous release, which make both releases behave alike.
//
// A changed default gets the same value on both. Behaviour that has become unconditional is
// requested only from the previous release, so the comparison also checks the new one for it.
#pragma once

#include <oncelog/consumer.h>
#include <oncelog/offset_store.h>
#include <oncelog/producer.h>

#include "tests/previous/driver/step.h"

namespace oncelog::driver {

// These set the changed defaults. Call them before reading the step's arguments.
StoreOptions default_store_options();
RemoteOptions default_remote_options();
LogOptions default_log_options();
ConsumerOptions default_consumer_options();
FetchRequest default_fetch_request();

// These complete the step's arguments.
void upgrade(StoreOptions& options);
void upgrade(OffsetStoreOptions& options);
/// Adds the segment.ms that 0.2.0 derives from retention.ms, unless `config` has one. Programs draw
/// none above an hour, which no retention shortens.
Config upgraded(Config config);
/// Shortens segment.ms likewise, for the options that will replace those of `log`.
LogOptions upgraded(LogOptions options, Store& store, const TopicPartition& log);

/// A log's options, with 0.2.0's default in place of a default retention that has no effect.
LogOptions as_observed(LogOptions options);

/// Call before destroying a producer without a transactional id.
void flush_unless_destructor_does(Producer& producer);

}  // namespace oncelog::driver
