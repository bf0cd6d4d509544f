// The words for events in traces and histories.
#pragma once

#include <string_view>

#include "tools/torture/check/event.h"

namespace oncelog::torture {

std::string_view name_of(Event::Kind kind);
std::string_view name_of(Durability durability);
std::string_view name_of(Visibility visibility);
std::string_view name_of(BatchKind kind);

}  // namespace oncelog::torture
