// File over a POSIX descriptor.
#include "storage/io/posix_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/file_lock.h"
#include "storage/io/os_error.h"
#include "storage/io/page_cache.h"
#include "storage/io/transfer.h"

namespace oncelog {
namespace {

constexpr std::size_t kPartsPerCall = 1024;  // IOV_MAX

/// Repeats the system call `call` after EINTR or EAGAIN. Returns 0 or an errno.
template <class Call>
int retry_interrupted(Call call) {
  Transfer transfer(IoRequest::Kind::kSync, 0);
  for (;;) {
    const int result = call();
    switch (transfer.advance(result < 0 ? -errno : result)) {
      case Transfer::Next::kContinue:
        continue;
      case Transfer::Next::kDone:
        return 0;
      case Transfer::Next::kFail:
        return transfer.error_number();
    }
  }
}

}  // namespace

FileStat to_file_stat(const struct ::stat& from) noexcept {
  FileStat to;
  to.type = S_ISREG(from.st_mode)   ? FileType::kRegular
            : S_ISDIR(from.st_mode) ? FileType::kDirectory
                                    : FileType::kOther;
  to.size = from.st_size;
  to.link_count = static_cast<std::int64_t>(from.st_nlink);
  to.device = from.st_dev;
  to.inode = from.st_ino;
  to.modified_ms = from.st_mtim.tv_sec * 1000 + from.st_mtim.tv_nsec / 1'000'000;
  return to;
}

PosixFile::PosixFile(UniqueFd fd, std::shared_ptr<const UniqueFd> placeholder, std::string path,
                     bool writable)
    : fd_(std::move(fd)),
      placeholder_(std::move(placeholder)),
      path_(std::move(path)),
      writable_(writable) {}

PosixFile::~PosixFile() {
  if (may_hold_lock_) unlock_descriptor(fd_.get());
}

Error PosixFile::not_open() const {
  return make_error(ErrorCode::kNotOpen, "file was closed").at(path_);
}

Error PosixFile::failed(int number, const char* what) const {
  if (number == EBADF && closed_) return not_open();  // closed while the call ran
  return os_error(number, what, path_);
}

Status PosixFile::check_call(std::int64_t position, std::int64_t bytes) const {
  if (closed_) return not_open();
  if (position < 0 || bytes < 0 || bytes > std::numeric_limits<std::int64_t>::max() - position) {
    return make_error(ErrorCode::kInvalidArgument,
                      "invalid file range of " + std::to_string(bytes) + " bytes at position " +
                          std::to_string(position))
        .at(path_, position);
  }
  return {};
}

Result<std::size_t> PosixFile::read_at(std::int64_t position, std::span<std::byte> into) {
  ONCELOG_TRY(check_call(position, static_cast<std::int64_t>(into.size())));
  Transfer transfer(IoRequest::Kind::kRead, into.size());
  while (transfer.needs_os()) {
    const std::span<std::byte> rest = into.subspan(transfer.bytes_done());
    const std::int64_t at = position + static_cast<std::int64_t>(transfer.bytes_done());
    const ssize_t result = ::pread(fd_.get(), rest.data(), rest.size(), at);
    // O_DIRECT fails if the device has larger blocks, or if the file ends inside a block.
    if (result < 0 && errno == EINVAL && stop_direct_reads()) continue;
    const Transfer::Next next = transfer.advance_blocking(result);
    if (next == Transfer::Next::kDone) break;
    if (next == Transfer::Next::kFail) {
      return failed(transfer.error_number(), "cannot read").at(path_, at);
    }
  }
  return transfer.bytes_done();
}

Status PosixFile::write_at(std::int64_t position, std::span<const std::byte> bytes) {
  ONCELOG_TRY(check_call(position, static_cast<std::int64_t>(bytes.size())));
  Transfer transfer(IoRequest::Kind::kWrite, bytes.size());
  while (transfer.needs_os()) {
    const std::span<const std::byte> rest = bytes.subspan(transfer.bytes_done());
    const std::int64_t at = position + static_cast<std::int64_t>(transfer.bytes_done());
    const ssize_t result = ::pwrite(fd_.get(), rest.data(), rest.size(), at);
    const Transfer::Next next = transfer.advance_blocking(result);
    if (next == Transfer::Next::kDone) break;
    if (next == Transfer::Next::kFail) {
      return failed(transfer.error_number(), "cannot write").at(path_, at);
    }
  }
  return {};
}

Status PosixFile::write_parts_at(std::int64_t position,
                                 std::span<const std::span<const std::byte>> parts) {
  while (!parts.empty()) {
    const auto some = parts.first(std::min(parts.size(), kPartsPerCall));
    ONCELOG_TRY(write_some_parts(position, some));
    for (const std::span<const std::byte> part : some)
      position += static_cast<std::int64_t>(part.size());
    parts = parts.subspan(some.size());
  }
  return {};
}

Status PosixFile::write_some_parts(std::int64_t position,
                                   std::span<const std::span<const std::byte>> parts) {
  ONCELOG_ASSERT(parts.size() <= kPartsPerCall);
  std::array<iovec, kPartsPerCall> vectors;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  std::int64_t bytes = 0;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): iovec is also used for reads
    vectors.at(i) = {const_cast<std::byte*>(parts[i].data()), parts[i].size()};
    bytes += static_cast<std::int64_t>(parts[i].size());
  }
  ONCELOG_TRY(check_call(position, bytes));
  if (::pwritev(fd_.get(), vectors.data(), static_cast<int>(parts.size()), position) == bytes) {
    return {};
  }
  // After a short or failed write, write each part separately to finish or to get the error.
  for (const std::span<const std::byte> part : parts) {
    ONCELOG_TRY(write_at(position, part));
    position += static_cast<std::int64_t>(part.size());
  }
  return {};
}

bool PosixFile::use_direct_io() {
  const int flags = ::fcntl(fd_.get(), F_GETFL);
  if (flags < 0 || ::fcntl(fd_.get(), F_SETFL, flags | O_DIRECT) != 0) return false;
  // A device with larger blocks accepts the flag and rejects the transfers.
  alignas(kDirectReadAlignment) std::array<std::byte, kDirectReadAlignment> block{};
  if (::pread(fd_.get(), block.data(), block.size(), kDirectReadAlignment) >= 0) return true;
  stop_direct_reads();
  return false;
}

bool PosixFile::stop_direct_reads() const {
  const int flags = ::fcntl(fd_.get(), F_GETFL);
  const bool direct = flags >= 0 && (flags & O_DIRECT) != 0;
  return direct && ::fcntl(fd_.get(), F_SETFL, flags & ~O_DIRECT) == 0;
}

Status PosixFile::truncate(std::int64_t size) {
  ONCELOG_TRY(check_call(size, 0));
  const int number = retry_interrupted([&] { return ::ftruncate(fd_.get(), size); });
  if (number != 0) return failed(number, "cannot truncate").at(path_, size);
  return {};
}

Status PosixFile::allocate(std::int64_t position, std::int64_t bytes) {
  ONCELOG_TRY(check_call(position, bytes));
  if (bytes == 0) return {};  // the kernel rejects an empty range
  const int number = retry_interrupted(
      [&] { return ::fallocate(fd_.get(), FALLOC_FL_KEEP_SIZE, position, bytes); });
  if (number == 0) return {};
  Error error = failed(number, "cannot allocate blocks").at(path_, position);
  if (number == EOPNOTSUPP || number == ENOSYS) error.code = ErrorCode::kUnsupported;
  return error;
}

Status PosixFile::start_writeback(std::int64_t position, std::int64_t bytes) {
  ONCELOG_TRY(check_call(position, bytes));
  if (bytes == 0) return {};  // 0 would mean "to the end of the file"
  const int number = retry_interrupted(
      [&] { return ::sync_file_range(fd_.get(), position, bytes, SYNC_FILE_RANGE_WRITE); });
  if (number == 0) return {};
  Error error = failed(number, "cannot start writeback").at(path_, position);
  if (number == EOPNOTSUPP || number == ENOSYS) error.code = ErrorCode::kUnsupported;
  return error;
}

Status PosixFile::sync() {
  ONCELOG_TRY(check_call(0, 0));
  const int number = retry_interrupted([&] { return ::fdatasync(fd_.get()); });
  if (number != 0) return as_sync_failure(failed(number, "cannot sync"));
  return {};
}

Result<FileStat> PosixFile::stat() {
  ONCELOG_TRY(check_call(0, 0));
  struct ::stat found {};
  if (::fstat(fd_.get(), &found) != 0) return failed(errno, "cannot stat");
  if (closed_) return not_open();  // fstat may have described the placeholder
  return to_file_stat(found);
}

Status PosixFile::set_modified_ms(std::int64_t modified_ms) {
  ONCELOG_TRY(check_call(0, 0));
  if (!writable_) {
    return make_error(ErrorCode::kInvalidArgument, "the file is open for reading only").at(path_);
  }
  std::array<struct timespec, 2> times{};
  times[0].tv_nsec = UTIME_OMIT;  // keeps the access time
  times[1].tv_sec = modified_ms / 1000;
  times[1].tv_nsec = (modified_ms % 1000) * 1'000'000;
  // Only the file's owner may set a time, and some mounts give all files to one user. The file then
  // keeps a later time, which can delay retention but never hasten it.
  if (::futimens(fd_.get(), times.data()) != 0 && errno != EPERM)
    return failed(errno, "cannot set the modification time");
  return {};
}

Result<bool> PosixFile::is_cached(std::int64_t position, std::int64_t bytes) {
  ONCELOG_TRY(check_call(position, bytes));
  if (bytes == 0) return false;  // 0 would mean "to the end of the file"
  const std::optional<std::int64_t> pages = count_cached_pages(fd_.get(), position, bytes);
  if (!pages && closed_) return not_open();
  return pages.value_or(1) > 0;
}

bool PosixFile::is_resident(std::int64_t position, std::int64_t bytes) {
  return is_range_resident(fd_.get(), position, bytes);
}

Status PosixFile::lock() {
  ONCELOG_TRY(check_call(0, 0));
  if (!writable_) {
    return make_error(ErrorCode::kInvalidArgument, "a lock needs a file open for writing")
        .at(path_);
  }
  may_hold_lock_ = true;
  const int number = lock_descriptor(fd_.get(), placeholder_->get());
  if (number == 0) return {};
  // Omit the errno, because "permission denied" would suggest a wrong file mode.
  if (number == EACCES)
    return make_error(ErrorCode::kLocked, "locked by another process or store").at(path_);
  return failed(number, "cannot lock");
}

Result<bool> PosixFile::is_locked() {
  ONCELOG_TRY(check_call(0, 0));
  struct flock lock {};  // the whole file
  lock.l_type = F_WRLCK;
  if (::fcntl(fd_.get(), F_OFD_GETLK, &lock) != 0)
    return failed(errno, "cannot query the file lock");
  return lock.l_type != F_UNLCK;
}

Status PosixFile::close() {
  if (closed_.exchange(true)) return not_open();
  if (may_hold_lock_) unlock_descriptor(fd_.get());
  // A file system that reports errors from close(2) does so once, for the first descriptor that is
  // closed. So close a duplicate to get the result, and then release the file itself.
  const int duplicate = ::fcntl(fd_.get(), F_DUPFD_CLOEXEC, kDescriptorMin);
  int close_errno = duplicate >= 0 && ::close(duplicate) != 0 ? errno : 0;
  // Without a free descriptor, a sync reports the same deferred write errors.
  if (duplicate < 0 && writable_) {
    close_errno = retry_interrupted([&] { return ::fdatasync(fd_.get()); });
  }
  const int replace_errno =
      retry_interrupted([&] { return ::dup3(placeholder_->get(), fd_.get(), O_CLOEXEC); });
  if (close_errno != 0) return as_sync_failure(os_error(close_errno, "cannot close", path_));
  // EBADF: RLIMIT_NOFILE was lowered below this descriptor. The destructor releases it.
  if (replace_errno != 0 && replace_errno != EBADF) {
    return os_error(replace_errno, "cannot release the descriptor", path_);
  }
  return {};
}

}  // namespace oncelog
