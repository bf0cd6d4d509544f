// Loads a shared library at run time, so that only a store with an s3:// URL needs it.
#pragma once

#include <string>
#include <utility>

#include <dlfcn.h>

#include "oncelog/result.h"

namespace oncelog::s3 {

/// The library is never unloaded.
class LoadedLibrary {
 public:
  /// `requirement` names the version and the package for errors.
  ///
  /// Errors:
  /// - kUnsupported: `file` cannot be loaded.
  static Result<LoadedLibrary> open(const char* file, std::string requirement) {
    LoadedLibrary library(::dlopen(file, RTLD_NOW), std::move(requirement));
    // NOLINTNEXTLINE(concurrency-mt-unsafe): thread-local in glibc
    if (library.handle_ == nullptr) return library.unusable(::dlerror());
    return library;
  }

  /// Errors:
  /// - kUnsupported: the library lacks the function.
  template <class Function>
  Status find(const char* name, Function*& function) const {
    function = reinterpret_cast<Function*>(::dlsym(handle_, name));
    if (function == nullptr) return unusable(std::string("it lacks ") + name);
    return {};
  }

  Error unusable(const std::string& reason) const {
    return make_error(ErrorCode::kUnsupported,
                      "an s3:// URL in remote.storage.url needs " + requirement_ + ": " + reason);
  }

 private:
  LoadedLibrary(void* handle, std::string requirement)
      : handle_(handle), requirement_(std::move(requirement)) {}

  void* handle_;
  std::string requirement_;
};

}  // namespace oncelog::s3
