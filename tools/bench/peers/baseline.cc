// Starts the bare-I/O programs and parses their output.
#include "tools/bench/peers/baseline.h"

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "tools/bench/peers/argument_vector.h"
#include "tools/common/child_process.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::size_t kOutputBytesMax = 1 << 20;

/// Reads until end of file.
std::string read_all(int from) {
  std::string output;
  std::array<char, 4096> chunk{};
  while (output.size() < kOutputBytesMax) {
    const ::ssize_t count = ::read(from, chunk.data(), chunk.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    output.append(chunk.data(), static_cast<std::size_t>(count));
  }
  return output;
}

std::string last_line(std::string text) {
  while (!text.empty() && text.back() == '\n')
    text.pop_back();
  const std::size_t newline = text.rfind('\n');
  return newline == std::string::npos ? text : text.substr(newline + 1);
}

}  // namespace

Result<Json> run_program(std::string_view program, const std::vector<std::string>& arguments) {
  const std::string path = program_beside(program);
  if (::access(path.c_str(), X_OK) != 0) {
    return make_error(ErrorCode::kNotFound,
                      "a helper program is missing; install the whole package or tarball")
        .at(path);
  }
  std::vector<std::string> words{path};
  words.insert(words.end(), arguments.begin(), arguments.end());
  const std::vector<char*> pointers = argument_vector(words);
  const Result<PipedChild> child = start_piped_child(ChildLifetime::kIndependent, [&](int output) {
    ::dup2(output, STDOUT_FILENO);
    ::execv(path.c_str(), pointers.data());
    return kExecFailedExitCode;
  });
  if (!child.ok()) return Error(child.error()).at(path);
  const std::string output = read_all(child->read_end);
  ::close(child->read_end);
  const int status = wait_for_child(child->pid);
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
    const std::string line = last_line(output);  // errors go to the inherited stderr
    return make_error(ErrorCode::kIo, line.empty() ? "failed" : "failed: " + line).at(path);
  }
  return parse_json(last_line(output));
}

double number_in(const Json& output, std::string_view figure) {
  return output[figure].visit([](const auto& held) -> double {
    using Held = std::decay_t<decltype(held)>;
    if constexpr (std::is_same_v<Held, double> || std::is_same_v<Held, std::int64_t>) {
      return static_cast<double>(held);
    }
    return 0;
  });
}

RunFigures figures_in(const Json& output) {
  return {number_in(output, "per_second"),
          number_in(output, "p50_us"),
          number_in(output, "p99_us"),
          number_in(output, "cpu_us"),
          number_in(output, "read_ms"),
          number_in(output, "read_bytes"),
          number_in(output, "read_device_bytes"),
          number_in(output, "p90_us"),
          number_in(output, "p99_9_us"),
          number_in(output, "cold_logs"),
          number_in(output, "cold_ms"),
          number_in(output, "cold_bytes"),
          number_in(output, "cold_device_bytes"),
          number_in(output, "restart_ms"),
          number_in(output, "operations")};
}

Result<double> run_baseline(const std::vector<std::string>& arguments, std::string_view figure) {
  ONCELOG_TRY_ASSIGN(const Json output, run_program(kBaselineProgram, arguments));
  if (output.find(figure) != nullptr) return number_in(output, figure);
  return make_error(ErrorCode::kInvalidArgument,
                    "the output of oncelog-baseline has no field " + std::string(figure));
}

}  // namespace oncelog::tools::bench
