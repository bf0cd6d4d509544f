// Opens and reads the topic of a table.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "oncelog/backend.h"

namespace oncelog {

/// Creates the topic, or checks that the existing one suits a table.
Result<std::shared_ptr<LogCore>> open_changelog(Store& store, const std::string& topic);
/// Passes all committed records to `apply`. Fails if a transaction is open in the log.
Status read_changelog(const Backend& backend, const std::shared_ptr<LogCore>& core,
                      const std::function<void(const RecordView&)>& apply);

}  // namespace oncelog
