// The base of views of a file that have no descriptor and refuse everything but reads.
#pragma once

#include <cstdint>
#include <span>

#include "oncelog/file_system.h"

namespace oncelog {

class ReadOnlyFile : public File {
 public:
  int native_handle() const noexcept override { return -1; }
  Status write_at(std::int64_t /*position*/, std::span<const std::byte> /*bytes*/) override {
    return refusal();
  }
  Status truncate(std::int64_t /*size*/) override { return refusal(); }
  Status allocate(std::int64_t /*position*/, std::int64_t /*bytes*/) override { return refusal(); }
  Status start_writeback(std::int64_t /*position*/, std::int64_t /*bytes*/) override {
    return refusal();
  }
  Status sync() override { return refusal(); }
  Status set_modified_ms(std::int64_t /*modified_ms*/) override { return refusal(); }
  Result<bool> is_cached(std::int64_t /*position*/, std::int64_t /*bytes*/) override {
    return refusal();
  }
  Status lock() override { return refusal(); }
  Result<bool> is_locked() override { return refusal(); }
  Status close() override { return refusal(); }

 private:
  Error refusal() const {
    return make_error(ErrorCode::kUnsupported, "the segment is open only for reading").at(path());
  }
};

}  // namespace oncelog
