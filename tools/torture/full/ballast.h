// A file that takes all free space, as another program could.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog::torture::full {

class Ballast {
 public:
  /// The file is removed with this object.
  explicit Ballast(std::string path) : path_(std::move(path)) {}
  Ballast(const Ballast&) = delete;
  Ballast& operator=(const Ballast&) = delete;
  ~Ballast() { free(); }

  /// Writes until not even one byte fits, and repeats that a few times.
  Status fill();
  void free();

 private:
  const std::string path_;
  UniqueFd file_;
};

}  // namespace oncelog::torture::full
