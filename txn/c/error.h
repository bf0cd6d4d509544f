// Errors of the C API, and the boundary that stops exceptions.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/c.h"
#include "oncelog/result.h"

struct oncelog_error {
  std::int32_t code = ONCELOG_ERR_INTERNAL;
  std::int32_t kafka_code = -1;
  std::int32_t sys_errno = 0;
  std::int64_t offset = -1;
  std::string message = {};
  std::string path = {};
  std::int64_t position = -1;
};

namespace oncelog::c {

/// Neither returns null: without memory, they return a static error that is safe to free.
oncelog_error* export_error(const Error& error) noexcept;
/// REQUIRES: called from a catch block.
oncelog_error* export_exception() noexcept;

/// An error to lend to a visitor. Null stands for success.
using LentError = std::unique_ptr<oncelog_error, void (*)(oncelog_error*)>;
inline LentError lend_error(const Status& status) {
  return {status.ok() ? nullptr : export_error(status.error()), oncelog_error_free};
}

/// Runs the body of a C function, which returns a Status.
template <class Body>
oncelog_error* guarded(const Body& body) noexcept {
  try {
    const Status status = body();
    return status.ok() ? nullptr : export_error(status.error());
  } catch (...) {
    return export_exception();
  }
}

}  // namespace oncelog::c
