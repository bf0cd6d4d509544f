// Removes scratch directories when the program is interrupted.
//
// A signal handler cannot delete a tree, least of all while other threads are writing to it. So the
// handler executes this program again with a hidden command. That ends all other threads and keeps
// the process id, so the shell waits until the directories are gone.
#pragma once

#include <string>

#include "tools/common/cli.h"

namespace oncelog::tools {

/// Declares the hidden command. In a program without it, registration has no effect.
void add_scratch_cleanup(Cli& cli);

/// Only directories named oncelog-* are registered. Thread-safe.
void register_scratch(const std::string& path);
void unregister_scratch(const std::string& path);

}  // namespace oncelog::tools
