// Chooses the codec under which every record of a topic fits the target's batch size limit.
//
// librdkafka has one codec per topic, whereas each source batch has its own. A record that exceeds
// the limit uncompressed is sent as a batch of its own, so its size can be measured in advance.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/cli/migrate/source_log.h"
#include "tools/common/properties.h"

namespace oncelog::tools::migrate {

struct Compression {
  Codec codec = Codec::kNone;
  int level = 0;  ///< 0: the codec's default
  friend bool operator==(const Compression&, const Compression&) = default;
};

/// In order of preference, and never empty. `client` has the user's librdkafka properties, and
/// `available` the codecs that librdkafka was built with.
std::vector<Compression> compression_candidates(Codec of_source, const Properties& topic,
                                                const Properties& client,
                                                const std::vector<Codec>& available);

struct CompressionChoice {
  Compression compression;
  std::string violation;  ///< if no candidate fits: the setting and the record that it rejects
};

/// The first candidate that fits. Reads only logs that have a record near or above the limit.
/// Errors: those of reading the source.
Result<CompressionChoice> choose_compression(const std::vector<const SourceLog*>& logs,
                                             const Properties& topic,
                                             const std::vector<Compression>& candidates);

}  // namespace oncelog::tools::migrate
