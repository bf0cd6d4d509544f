// Inspects a thread through /proc, and changes its registers with ptrace.
#include "tools/torture/crash_test/recorder/tracee.h"

#include <fcntl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>
#include <utility>

#include <elf.h>

#include "storage/io/unique_fd.h"

namespace oncelog::crash_test {
namespace {

/// The number after `label`.
std::optional<std::uint64_t> proc_field(const std::string& content, std::string_view label,
                                        int base) {
  const std::size_t at = content.find(label);
  if (at == std::string::npos) return std::nullopt;
  return std::strtoull(content.data() + at + label.size(), nullptr, base);
}

std::string read_proc_file(const std::string& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string content(1024, '\0');
  const ssize_t size = ::read(file.get(), content.data(), content.size());
  content.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return content;
}

/// Resolves every component but the last.
std::string with_canonical_directory(std::string path) {
  while (path.size() > 1 && path.back() == '/')
    path.pop_back();
  const std::filesystem::path whole(path);
  const bool is_dots = whole.filename() == "." || whole.filename() == "..";
  std::error_code error;
  const auto directory = std::filesystem::canonical(is_dots ? whole : whole.parent_path(), error);
  if (error) return {};
  return is_dots ? directory : directory / whole.filename();
}

template <class Change>
void change_registers(pid_t thread, const Change& change) {
  user_regs_struct registers{};
  iovec buffer{&registers, sizeof registers};
  if (::ptrace(PTRACE_GETREGSET, thread, std::uintptr_t{NT_PRSTATUS}, &buffer) != 0) return;
  change(registers);
  ::ptrace(PTRACE_SETREGSET, thread, std::uintptr_t{NT_PRSTATUS}, &buffer);
}

}  // namespace

std::string read_link(const std::string& path) {
  std::array<char, PATH_MAX> target{};
  const ssize_t size = ::readlink(path.c_str(), target.data(), target.size());
  return {target.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

std::string Tracee::proc_path(const std::string& name) const {
  return "/proc/" + std::to_string(thread_) + '/' + name;
}

std::optional<pid_t> Tracee::process() const {
  const auto id = proc_field(read_proc_file(proc_path("status")), "\nTgid:", 10);
  return id ? std::optional(static_cast<pid_t>(*id)) : std::nullopt;
}

Activity Tracee::activity() const {
  const std::string state = read_proc_file(proc_path("syscall"));
  if (state.starts_with("running")) return Activity::kRuns;
  const std::int64_t call = std::strtoll(state.c_str(), nullptr, 10);
  return call == SYS_wait4 || call == SYS_waitid ? Activity::kWaitsForChild : Activity::kSleeps;
}

bool Tracee::is_hidden() const {
  const std::string directory = descriptor_link(AT_FDCWD);
  char first = 0;
  return ::readlink(directory.c_str(), &first, 1) < 0 && errno == EACCES;
}

std::size_t Tracee::read(std::uint64_t address, std::span<std::byte> into) const {
  const UniqueFd memory(::open(proc_path("mem").c_str(), O_RDONLY | O_CLOEXEC));
  const ssize_t size = ::pread(memory.get(), into.data(), into.size(), static_cast<off_t>(address));
  return static_cast<std::size_t>(std::max<ssize_t>(size, 0));
}

std::uint64_t Tracee::read_word(std::uint64_t address) const {
  std::uint64_t word = 0;
  read(address, std::as_writable_bytes(std::span(&word, 1)));
  return word;
}

std::string Tracee::read_string(std::uint64_t address) const {
  std::array<char, PATH_MAX + 1> text{};
  read(address, std::as_writable_bytes(std::span(text).first(PATH_MAX)));
  return text.data();
}

std::string Tracee::descriptor_link(int descriptor) const {
  return proc_path(descriptor == AT_FDCWD ? "cwd" : "fd/" + std::to_string(descriptor));
}

DescriptorState Tracee::descriptor_state(int descriptor) const {
  const std::string info = read_proc_file(proc_path("fdinfo/" + std::to_string(descriptor)));
  return {static_cast<std::int64_t>(proc_field(info, "pos:", 10).value_or(0)),
          proc_field(info, "flags:", 8).value_or(0)};
}

std::string Tracee::reachable_path(int descriptor, const std::string& path) const {
  // These lead to the files of the process that looks them up.
  constexpr auto kOwnFiles =
      std::to_array<std::pair<std::string_view, const char*>>({{"/proc/self/", ""},
                                                               {"/proc/thread-self/", ""},
                                                               {"/dev/fd/", "fd/"},
                                                               {"/dev/stdout", "fd/1"},
                                                               {"/dev/stderr", "fd/2"}});
  for (const auto& [prefix, name] : kOwnFiles) {
    if (path.starts_with(prefix)) return proc_path(name + path.substr(prefix.size()));
  }
  return path.starts_with('/') ? path : descriptor_link(descriptor) + '/' + path;
}

std::string Tracee::resolve(int descriptor, const std::string& path, bool follows_link) const {
  constexpr int kLinksMax = 40;
  if (path.empty()) return read_link(descriptor_link(descriptor));
  std::string resolved = with_canonical_directory(reachable_path(descriptor, path));
  for (int links = 0; follows_link && links < kLinksMax; ++links) {
    const std::string target = read_link(resolved);
    if (target.empty()) break;
    resolved = with_canonical_directory(
        reachable_path(descriptor, std::filesystem::path(resolved).parent_path() / target));
  }
  return resolved;
}

std::vector<MappedRange> Tracee::shared_ranges(std::uint64_t address, std::uint64_t bytes) const {
  std::vector<MappedRange> ranges;
  std::ifstream maps(proc_path("maps"));
  for (std::string line; std::getline(maps, line);) {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t offset = 0;
    char dash = 0;
    std::string permissions;
    std::string device;
    std::string inode;
    std::istringstream(line) >> std::hex >> begin >> dash >> end >> permissions >> offset >>
        device >> inode;
    const std::uint64_t from = std::max(begin, address);
    const std::uint64_t to = std::min(end, address + bytes);
    if (from >= to || !permissions.ends_with('s')) continue;
    ranges.push_back({device + ' ' + inode, static_cast<std::int64_t>(offset + from - begin),
                      static_cast<std::int64_t>(to - from)});
  }
  return ranges;
}

#if defined(__x86_64__)

void Tracee::skip_call(std::int64_t result) const {
  change_registers(thread_, [&](user_regs_struct& registers) {
    registers.orig_rax = UINT64_MAX;
    registers.rax = static_cast<std::uint64_t>(result);
  });
}

void Tracee::set_third_argument(std::uint64_t value) const {
  change_registers(thread_, [&](user_regs_struct& registers) { registers.rdx = value; });
}

#elif defined(__aarch64__)

void Tracee::skip_call(std::int64_t result) const {
  int no_call = -1;
  iovec buffer{&no_call, sizeof no_call};
  ::ptrace(PTRACE_SETREGSET, thread_, std::uintptr_t{NT_ARM_SYSTEM_CALL}, &buffer);
  change_registers(thread_, [&](user_regs_struct& registers) {
    registers.regs[0] = static_cast<std::uint64_t>(result);
  });
}

void Tracee::set_third_argument(std::uint64_t value) const {
  change_registers(thread_, [&](user_regs_struct& registers) { registers.regs[2] = value; });
}

#else
#error "the system call recorder supports x86-64 and aarch64"
#endif

}  // namespace oncelog::crash_test
