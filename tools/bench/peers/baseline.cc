// Starting the bare-I/O programs and reading their answer.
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

constexpr std::size_t kAnswerBytesMax = 1 << 20;

/// All that can be read until the other side closes.
std::string read_all(int from) {
  std::string answer;
  std::array<char, 4096> chunk{};
  while (answer.size() < kAnswerBytesMax) {
    const ::ssize_t count = ::read(from, chunk.data(), chunk.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    answer.append(chunk.data(), static_cast<std::size_t>(count));
  }
  return answer;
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
  const std::string answer = read_all(child->read_end);
  ::close(child->read_end);
  const int status = wait_for_child(child->pid);
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
    return make_error(ErrorCode::kIo, "failed: " + last_line(answer)).at(path);
  }
  return parse_json(last_line(answer));
}

double number_in(const Json& answer, std::string_view figure) {
  return answer[figure].visit([](const auto& held) -> double {
    using Held = std::decay_t<decltype(held)>;
    if constexpr (std::is_same_v<Held, double> || std::is_same_v<Held, std::int64_t>) {
      return static_cast<double>(held);
    }
    return 0;
  });
}

Result<double> run_baseline(const std::vector<std::string>& arguments, std::string_view figure) {
  ONCELOG_TRY_ASSIGN(const Json answer, run_program(kBaselineProgram, arguments));
  if (answer.find(figure) != nullptr) return number_in(answer, figure);
  return make_error(ErrorCode::kInvalidArgument,
                    "the output of oncelog-baseline has no field " + std::string(figure));
}

}  // namespace oncelog::tools::bench
