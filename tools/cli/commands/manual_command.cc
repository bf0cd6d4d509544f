// `oncelog write-manual DIR`, which the build runs: writes the man pages and the bash completion.
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>

#include "tools/common/bash_completion.h"
#include "tools/common/cli.h"
#include "tools/common/commands.h"
#include "tools/common/man_page.h"

namespace oncelog::tools {
namespace {

Status write_manual_file(const std::filesystem::path& path, const std::string& content) {
  std::error_code ignored;  // the write fails too
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::ofstream file(path);
  if (file << content << std::flush) return {};
  return make_error(ErrorCode::kIo, "cannot write the file").at(path.string());
}

Status write_man_pages(const std::filesystem::path& directory, const CommandDescription& command) {
  for (const CommandDescription& child : command.commands)
    ONCELOG_TRY(write_man_pages(directory, child));
  return write_manual_file(directory / (man_page_name(command) + ".1"), man_page(command));
}

Status write_manual(const std::filesystem::path& directory, const CommandDescription& program) {
  ONCELOG_TRY(write_man_pages(directory / "man1", program));
  return write_manual_file(directory / "completions/oncelog", bash_completion(program));
}

}  // namespace

void add_write_manual(Cli& cli) {
  const auto directory = std::make_shared<std::string>();
  cli.add_hidden("write-manual")
      .path("DIR", *directory, "output directory")
      .action([&cli, directory] {
        const Status written = write_manual(*directory, cli.describe());
        return written.ok() ? kExitFine : fail(written.error());
      });
}

}  // namespace oncelog::tools
