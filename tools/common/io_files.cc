// Reading text files, finding programs, making temporary directories.
#include "tools/common/io_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <new>
#include <system_error>

#include "storage/io/path_guard.h"
#include "tools/common/interrupt.h"
#include "tools/common/links.h"
#include "tools/common/scratch_cleanup.h"
#include "tools/common/text_pieces.h"

namespace oncelog::tools {
namespace {

constexpr std::size_t kTextBytesMax = std::size_t{256} << 20;

Error io_file_error(ErrorCode code, const char* what, const std::string& path, int number) {
  Error error = make_error(code, what).at(path);
  error.sys_errno = number;
  return error;
}

/// 0 if unknown, as for a pipe.
std::size_t remaining_file_bytes(std::FILE* file) {
  struct stat found {};
  if (::fstat(::fileno(file), &found) != 0 || !S_ISREG(found.st_mode)) return 0;
  return static_cast<std::size_t>(std::max<off_t>(found.st_size - ::ftello(file), 0));
}

Result<std::string> read_remaining_text(std::FILE* file, const std::string& path) {
  const auto too_long = [&path]() -> Error {
    return make_error(ErrorCode::kInvalidArgument,
                      "longer than " + std::to_string(kTextBytesMax) + " bytes")
        .at(path);
  };
  const std::size_t expected = remaining_file_bytes(file);
  if (expected > kTextBytesMax) return too_long();
  try {
    std::string contents;
    contents.reserve(expected);
    TextPieces pieces(contents);
    std::array<char, 65536> chunk{};
    while (const std::size_t count = std::fread(chunk.data(), 1, chunk.size(), file)) {
      if (pieces.size() + count > kTextBytesMax) return too_long();
      pieces.append({chunk.data(), count});
    }
    if (std::ferror(file) != 0)
      return io_file_error(ErrorCode::kIo, "cannot read the file", path, errno);
    pieces.join();
    return contents;
  } catch (const std::bad_alloc&) {
    return io_file_error(ErrorCode::kIo, "cannot read the file", path, ENOMEM);
  }
}

}  // namespace

Result<std::string> read_text_file(const std::string& path) {
  if (path == "-") return read_remaining_text(stdin, path);
  Result<UniqueFd> opened = PathGuard().open(path, O_RDONLY, 0, "cannot read the file");
  if (!opened.ok()) {
    Error error = opened.error();
    error.code = error.sys_errno == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo;
    return error;
  }
  std::FILE* const file = ::fdopen(opened->get(), "rb");
  if (file == nullptr) return io_file_error(ErrorCode::kIo, "cannot read the file", path, errno);
  static_cast<void>(opened->release());
  Result<std::string> text = read_remaining_text(file, path);
  std::fclose(file);
  return text;
}

Result<TemporaryDirectory> TemporaryDirectory::make(const std::string& prefix) {
  std::error_code error;
  const auto base = std::filesystem::temp_directory_path(error);
  return make_in(error ? std::string("/tmp") : base.string(), prefix);
}

Result<TemporaryDirectory> TemporaryDirectory::make_in(const std::string& parent,
                                                       const std::string& prefix) {
  ONCELOG_TRY(check_links_into(parent));
  std::string name = parent + "/" + prefix + "-XXXXXX";
  const sigset_t interrupts = interrupt_signal_set();
  sigset_t previous{};
  ::pthread_sigmask(SIG_BLOCK, &interrupts, &previous);  // until the directory is registered
  const int failure = ::mkdtemp(name.data()) == nullptr ? errno : 0;
  if (failure == 0) register_scratch(name);
  ::pthread_sigmask(SIG_SETMASK, &previous, nullptr);
  if (failure != 0)
    return io_file_error(ErrorCode::kIo, "cannot create a temporary directory", name, failure);
  return TemporaryDirectory(std::move(name));
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
  unregister_scratch(path_);
}

void TemporaryDirectory::keep() {
  unregister_scratch(std::exchange(path_, {}));
}

std::string program_beside(std::string_view name) {
  std::array<char, 4096> path{};
  const ::ssize_t count = ::readlink("/proc/self/exe", path.data(), path.size());
  if (count <= 0) return std::string(name);
  const std::string self(path.data(), static_cast<std::size_t>(count));
  const std::filesystem::path directory = std::filesystem::path(self).parent_path();
  if (::access((directory / name).c_str(), X_OK) == 0) return directory / name;
  return directory.parent_path() / "libexec/oncelog" / name;
}

}  // namespace oncelog::tools
