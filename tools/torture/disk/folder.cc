// System calls of the table's programs.
#include "tools/torture/disk/folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"

namespace oncelog::torture::disk {
namespace {

constexpr std::size_t kBlockBytes = 4096;

struct FreeBytes {
  // NOLINTNEXTLINE(cppcoreguidelines-no-malloc): aligned memory comes from the C library.
  void operator()(void* bytes) const { std::free(bytes); }
};

}  // namespace

void Folder::done(bool ok, const char* what, std::string_view name) {
  if (!ok && status_.ok()) status_ = os_error(errno, what, full(name));
}

void Folder::put(std::string_view name, std::string_view bytes, int flags) {
  if (!status_.ok()) return;
  const UniqueFd file(::open(full(name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600));
  done(file.valid(), "cannot open", name);
  if (!file.valid()) return;
  done(::write(file.get(), bytes.data(), bytes.size()) == static_cast<ssize_t>(bytes.size()),
       "cannot write", name);
}

void Folder::write(std::string_view name, std::string_view bytes) {
  put(name, bytes, 0);
}

void Folder::append(std::string_view name, std::string_view bytes) {
  put(name, bytes, O_APPEND);
}

void Folder::write_direct(std::string_view name, std::string_view bytes, std::size_t offset,
                          bool synced) {
  if (!status_.ok()) return;
  const std::unique_ptr<void, FreeBytes> aligned(std::aligned_alloc(kBlockBytes, bytes.size()));
  std::memcpy(aligned.get(), bytes.data(), bytes.size());
  const int flags = O_WRONLY | O_CLOEXEC | O_DIRECT | (synced ? O_DSYNC : 0);
  const UniqueFd file(::open(full(name).c_str(), flags));
  done(file.valid(), "cannot open", name);
  if (!file.valid()) return;
  done(::pwrite(file.get(), aligned.get(), bytes.size(), static_cast<off_t>(offset)) ==
           static_cast<ssize_t>(bytes.size()),
       "cannot write", name);
}

void Folder::allocate(std::string_view name, std::size_t bytes) {
  if (!status_.ok()) return;
  const UniqueFd file(::open(full(name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  done(file.valid() && ::fallocate(file.get(), 0, 0, static_cast<off_t>(bytes)) == 0,
       "cannot allocate", name);
}

void Folder::truncate(std::string_view name, std::size_t bytes) {
  if (status_.ok())
    done(::truncate(full(name).c_str(), static_cast<off_t>(bytes)) == 0, "cannot truncate", name);
}

void Folder::make_directory(std::string_view name) {
  if (status_.ok()) done(::mkdir(full(name).c_str(), 0700) == 0, "cannot create", name);
}

void Folder::rename(std::string_view from, std::string_view to) {
  if (status_.ok())
    done(::rename(full(from).c_str(), full(to).c_str()) == 0, "cannot rename", from);
}

void Folder::remove(std::string_view name) {
  if (status_.ok()) done(::unlink(full(name).c_str()) == 0, "cannot remove", name);
}

void Folder::sync(const std::string& path, bool data_only) {
  if (!status_.ok()) return;
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const bool ok = file.valid() && (data_only ? ::fdatasync(file.get()) : ::fsync(file.get())) == 0;
  if (!ok) status_ = os_error(errno, "cannot sync", path);
}

void Folder::sync_file(std::string_view name) {
  sync(full(name), false);
}

void Folder::sync_data(std::string_view name) {
  sync(full(name), true);
}

void Folder::sync_directory() {
  sync(path_, false);
}

void Folder::start_writeback(std::string_view name) {
  if (!status_.ok()) return;
  const UniqueFd file(::open(full(name).c_str(), O_RDWR | O_CLOEXEC));
  constexpr unsigned kWrittenBack =
      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  done(file.valid() && ::sync_file_range(file.get(), 0, 0, kWrittenBack) == 0,
       "cannot start writeback", name);
}

void Folder::sync_all() {
  if (!status_.ok()) return;
  const UniqueFd directory(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  done(directory.valid() && ::syncfs(directory.get()) == 0, "cannot sync", {});
}

std::optional<std::string> Folder::read(std::string_view name) const {
  const UniqueFd file(::open(full(name).c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) return std::nullopt;
  std::string out;
  std::array<char, 65536> chunk{};
  ssize_t got = 0;
  while ((got = ::read(file.get(), chunk.data(), chunk.size())) > 0)
    out.append(chunk.data(), static_cast<std::size_t>(got));
  return out;
}

}  // namespace oncelog::torture::disk
