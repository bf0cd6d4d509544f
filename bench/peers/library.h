// Loads the peers' libraries at run time, so that the installed program does not depend on them.
#pragma once

#include <cerrno>
#include <string>

#include <dlfcn.h>

#include "bench/baseline/baseline.h"

namespace oncelog::peers {

inline bool load_library(const std::string& name) {
  return ::dlopen(name.c_str(), RTLD_NOW | RTLD_GLOBAL) != nullptr;
}

inline void* find_function(const char* name) {
  void* const function = ::dlsym(RTLD_DEFAULT, name);
  errno = 0;
  if (function == nullptr) baseline::fail(std::string("the library lacks ").append(name));
  return function;
}

}  // namespace oncelog::peers

/// A function of a loaded library, looked up once.
#define ONCELOG_LOADED(name)                                                               \
  [] {                                                                                     \
    static auto* const function = reinterpret_cast<decltype(&name)>(find_function(#name)); \
    return function;                                                                       \
  }()
