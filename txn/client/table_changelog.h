// Opens and reads the topic of a table.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "oncelog/backend.h"
#include "oncelog/consumer.h"

namespace oncelog {

/// Creates the topic, or checks that the existing one suits a table and has lost no records.
Result<std::shared_ptr<LogCore>> open_changelog(Store& store, const std::string& topic);
/// Passes all committed records to `apply`. Fails if a transaction is open in the log.
Status read_changelog(const Backend& backend, const std::shared_ptr<LogCore>& core,
                      const std::function<void(std::span<const ConsumedRecord>)>& apply);

}  // namespace oncelog
