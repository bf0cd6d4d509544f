// The calls that a program can make, by name.
#pragma once

#include <map>
#include <string>

#include "tests/previous/driver/process.h"
#include "tests/previous/driver/step.h"

namespace oncelog::driver {

using Calls = std::map<std::string, void (*)(Process&, Step&)>;

void add_consumer_calls(Calls& calls);
void add_log_calls(Calls& calls);
void add_offset_calls(Calls& calls);
void add_producer_calls(Calls& calls);
void add_record_calls(Calls& calls);
void add_store_calls(Calls& calls);
void add_table_calls(Calls& calls);
void add_world_calls(Calls& calls);

}  // namespace oncelog::driver
