// Converts group offsets from C.
#pragma once

#include <cstddef>
#include <vector>

#include "oncelog/c.h"
#include "oncelog/offset_store.h"

namespace oncelog::c {

Result<std::vector<GroupOffset>> import_group_offsets(const oncelog_group_offset* offsets,
                                                      std::size_t count);

}  // namespace oncelog::c
