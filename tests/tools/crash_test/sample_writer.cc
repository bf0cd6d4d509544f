// Workloads that a shell cannot express: sample_writer NAME [broken].
//
// Each stores the text "saved" in the file `data`, and then prints a line.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace {

constexpr std::string_view kText = "saved";
constexpr std::size_t kPageBytes = 4096;

void require(bool succeeded) {
  if (succeeded) return;
  std::perror("sample_writer");
  std::_Exit(1);
}

void sync_directory() {
  require(::fsync(::open(".", O_RDONLY)) == 0);
}

int create_data(int flags = 0) {
  const int file = ::open("data", O_RDWR | O_CREAT | flags, 0644);
  require(file >= 0);
  sync_directory();
  return file;
}

void write_text(int file) {
  require(::write(file, kText.data(), kText.size()) == std::ssize(kText));
}

void save_in_thread(bool is_broken) {
  const int file = create_data();
  std::thread writer(write_text, file);
  writer.join();
  if (!is_broken) require(::fdatasync(file) == 0);
}

/// The broken one syncs the wrong page.
void save_in_mapping(bool is_broken) {
  const int file = create_data();
  const auto bytes = 2 * static_cast<std::size_t>(::getpagesize());
  require(::ftruncate(file, static_cast<off_t>(bytes)) == 0 && ::fsync(file) == 0);
  void* const mapping = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  require(mapping != MAP_FAILED);
  std::memcpy(mapping, kText.data(), kText.size());
  require(::msync(static_cast<char*>(mapping) + (is_broken ? bytes / 2 : 0), bytes / 2, MS_SYNC) ==
          0);
}

/// The broken one expects a synchronous write to cover an earlier one.
void save_synchronously(bool is_broken) {
  const int file = create_data(O_DSYNC);
  write_text(is_broken ? ::open("data", O_WRONLY) : file);
  require(::pwrite(file, "x", 1, kPageBytes) == 1);
}

void save_unnamed(bool is_broken) {
  const int file = ::open(".", O_TMPFILE | O_WRONLY, 0644);
  std::string text(kText);
  const std::array<iovec, 2> parts{{{text.data(), 2}, {text.data() + 2, text.size() - 2}}};
  require(::writev(file, parts.data(), 2) == std::ssize(text));
  if (!is_broken) require(::fsync(file) == 0);
  const std::string link = "/proc/self/fd/" + std::to_string(file);
  require(::linkat(AT_FDCWD, link.c_str(), AT_FDCWD, "data", AT_SYMLINK_FOLLOW) == 0);
  sync_directory();
}

void save_despite_short_write(bool is_broken) {
  const int file = create_data();
  const ssize_t written = ::write(file, kText.data(), kText.size());
  require(is_broken ? written > 0 : written == std::ssize(kText));
  require(::fdatasync(file) == 0);
}

/// The broken one has no fallback.
void save_without_io_uring(bool is_broken) {
  require(::syscall(SYS_io_uring_setup, 0, nullptr) < 0 && errno == ENOSYS && !is_broken);
  save_in_thread(false);
}

void exchange_files(bool /*is_broken*/) {
  create_data();
  require(::creat("other", 0644) >= 0);
  require(::renameat2(AT_FDCWD, "data", AT_FDCWD, "other", RENAME_EXCHANGE) == 0);
}

/// A mapping that starts without access rights is not watched.
void store_unseen(bool /*is_broken*/) {
  const int file = create_data();
  require(::ftruncate(file, kPageBytes) == 0);
  void* const mapping = ::mmap(nullptr, kPageBytes, PROT_NONE, MAP_SHARED, file, 0);
  require(::mprotect(mapping, kPageBytes, PROT_WRITE) == 0);
  std::memcpy(mapping, kText.data(), kText.size());
}

}  // namespace

int main(int argc, char** argv) {
  constexpr auto kWorkloads = std::to_array<std::pair<std::string_view, void (*)(bool)>>(
      {{"thread", save_in_thread},
       {"mapping", save_in_mapping},
       {"dsync", save_synchronously},
       {"tmpfile", save_unnamed},
       {"short", save_despite_short_write},
       {"io_uring", save_without_io_uring},
       {"exchange", exchange_files},
       {"unseen", store_unseen}});
  for (const auto& [name, workload] : kWorkloads) {
    if (argc < 2 || name != argv[1]) continue;
    workload(argc > 2);
    std::puts("done");
    return 0;
  }
  return 2;
}
