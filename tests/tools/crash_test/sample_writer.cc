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

char* map_page(int file, int protection = PROT_READ | PROT_WRITE) {
  require(::ftruncate(file, kPageBytes) == 0 && ::fsync(file) == 0);
  void* const mapping = ::mmap(nullptr, kPageBytes, protection, MAP_SHARED, file, 0);
  require(mapping != MAP_FAILED);
  return static_cast<char*>(mapping);
}

/// The mapping starts without access rights, and its first name is removed.
void save_after_mprotect(bool is_broken) {
  char* const mapping = map_page(::open("first", O_RDWR | O_CREAT, 0644), PROT_NONE);
  require(::link("first", "data") == 0 && ::unlink("first") == 0);
  sync_directory();
  require(::mprotect(mapping, kPageBytes, PROT_WRITE) == 0);
  kText.copy(mapping, kText.size());
  if (!is_broken) require(::msync(mapping, kPageBytes, MS_SYNC) == 0);
}

/// The broken one marks the text in `index` before the text is durable.
void save_with_mapped_index(bool is_broken) {
  char* const index = map_page(::open("index", O_RDWR | O_CREAT, 0644));
  const int file = create_data();
  write_text(file);
  if (is_broken) *index = 'x';
  require(::fdatasync(file) == 0);
  *index = 'x';
}

/// The splice may have to wait for the other thread.
void save_with_splice(bool is_broken) {
  const int file = create_data();
  std::array<int, 2> ends{};
  require(::pipe(ends.data()) == 0);
  std::thread sender(write_text, ends[1]);
  require(::splice(ends[0], nullptr, file, nullptr, kPageBytes, 0) == std::ssize(kText));
  sender.join();
  if (!is_broken) require(::fdatasync(file) == 0);
}

/// The broken server replies first. Its client is slower than a fast disk.
void save_in_server(bool is_broken) {
  const int file = create_data();
  std::array<int, 2> ends{};
  require(::pipe(ends.data()) == 0);
  std::thread client([&] {
    char reply = 0;
    require(::read(ends[0], &reply, 1) == 1);
    ::usleep(10'000);
    require(::dprintf(STDOUT_FILENO, "replied\n") > 0);
  });
  write_text(file);
  if (is_broken) write_text(ends[1]);
  require(::fdatasync(file) == 0);
  write_text(ends[1]);
  client.join();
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
       {"mprotect", save_after_mprotect},
       {"index", save_with_mapped_index},
       {"splice", save_with_splice},
       {"server", save_in_server}});
  for (const auto& [name, workload] : kWorkloads) {
    if (argc < 2 || name != argv[1]) continue;
    workload(argc > 2);
    std::puts("done");
    return 0;
  }
  return 2;
}
