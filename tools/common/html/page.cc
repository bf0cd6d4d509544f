// The frame and the style of a page.
#include "tools/common/html/page.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <utility>

#include "storage/io/os_error.h"
#include "storage/io/path_guard.h"

namespace oncelog::html {
namespace {

constexpr std::string_view kStyle = R"(
:root{--ground:#fcfcfb;--ink:#1c1c1a;--quiet:#63635e;--line:#dcdcd6;--good:#1a7f37;--bad:#b42318;
--c0:#2a6fb0;--c1:#b3571b;--c2:#2d8a5f;--c3:#8a4fa3;--c4:#6b6b66}
@media(prefers-color-scheme:dark){:root{
--ground:#181816;--ink:#ecece6;--quiet:#a2a29a;--line:#3a3a36;
--good:#57c274;--bad:#f0857c;--c0:#6cabe8;--c1:#e39a62;--c2:#67c79a;--c3:#c493dc;--c4:#a8a8a0}}
body{background:var(--ground);color:var(--ink);font:15px/1.5 system-ui,sans-serif;max-width:60rem;
margin:2rem auto;padding:0 1rem}
h1{font-size:1.5rem;margin:0}h2{font-size:1.1rem;margin:2rem 0 .5rem}
.verdict{font-weight:600}.good{color:var(--good)}.bad{color:var(--bad)}
dl{display:grid;grid-template-columns:max-content 1fr;gap:.2rem 1.5rem}
dt{color:var(--quiet)}dd{margin:0}
table{border-collapse:collapse;display:block;overflow-x:auto}
td,th{border-bottom:1px solid var(--line);padding:.25rem .8rem .25rem 0;text-align:left;
font-variant-numeric:tabular-nums}th{color:var(--quiet);font-weight:500}
svg{width:100%;height:auto;overflow:visible}svg text{fill:var(--quiet);font-size:12px}
.legend{display:flex;flex-wrap:wrap;gap:0 1.2rem}.legend svg{width:2rem;margin-right:.4rem}
pre{overflow-x:auto;border:1px solid var(--line);padding:.6rem;font-size:12px}
)";

constexpr const char* kCannotWritePage = "cannot write the report";
constexpr mode_t kPageMode = 0666;

Status write_and_close(UniqueFd file, std::string_view html, const std::string& path) {
  while (!html.empty()) {
    const ssize_t bytes = ::write(file.get(), html.data(), html.size());
    if (bytes < 0 && errno != EINTR) return os_error(errno, kCannotWritePage, path);
    if (bytes > 0) html.remove_prefix(static_cast<std::size_t>(bytes));
  }
  if (::close(file.release()) != 0) return os_error(errno, kCannotWritePage, path);
  return {};
}

Status save_page_in_place(const std::string& html, const std::string& path) {
  ONCELOG_TRY_ASSIGN(UniqueFd file, PathGuard().open(path, O_WRONLY | O_CREAT | O_TRUNC, kPageMode,
                                                     kCannotWritePage));
  return write_and_close(std::move(file), html, path);
}

/// Pipes, devices, links and files in a read-only directory are written in place.
Status save_page(const std::string& html, const std::string& path) {
  ONCELOG_TRY_ASSIGN(PathAt at, PathGuard().locate(path, kCannotWritePage));
  const int directory = at.directory();
  const std::string name = at.name;
  struct stat old {};
  const bool exists = ::fstatat(directory, name.c_str(), &old, AT_SYMLINK_NOFOLLOW) == 0;
  if (exists && (!S_ISREG(old.st_mode) || ::faccessat(directory, name.c_str(), W_OK, 0) != 0))
    return save_page_in_place(html, path);
  at.name += ".tmp" + std::to_string(::getpid());
  Result<UniqueFd> file =
      open_at(at, O_WRONLY | O_CREAT | O_EXCL, kPageMode, path, kCannotWritePage);
  if (!file.ok()) {
    const int cause = file.error().sys_errno;
    return cause == EACCES || cause == ENAMETOOLONG ? save_page_in_place(html, path)
                                                    : file.status();
  }
  if (exists) static_cast<void>(::fchmod(file->get(), old.st_mode & 0777U));
  Status saved = write_and_close(std::move(file).value(), html, path);
  if (saved.ok() && ::renameat(directory, at.name.c_str(), directory, name.c_str()) != 0)
    saved = os_error(errno, kCannotWritePage, path);
  if (!saved.ok()) ::unlinkat(directory, at.name.c_str(), 0);
  return saved;
}

}  // namespace

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    switch (c) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&quot;";
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::string element(std::string_view name, std::string_view content) {
  return '<' + std::string(name) + '>' + std::string(content) + "</" + std::string(name) + '>';
}

std::string number(double value) {
  std::array<char, 32> text{};
  const bool whole = std::abs(value - std::round(value)) < 0.005;
  const int count = std::snprintf(text.data(), text.size(), whole ? "%.0f" : "%.2f", value);
  return {text.data(), static_cast<std::size_t>(std::max(count, 0))};
}

std::string page(std::string_view title, std::string_view body, std::string_view more_style) {
  return "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\">" +
         element("title", escaped(title)) +
         "<meta name=\"viewport\" content=\"width=device-width\">" +
         element("style", std::string(kStyle).append(more_style)) + "</head>" +
         element("body", element("h1", escaped(title)) + std::string(body)) + "</html>\n";
}

Status write_page(const std::string& html, const std::string& path) {
  const Status saved = save_page(html, path);
  if (saved.ok()) return {};
  Error error = saved.error();
  error.code = ErrorCode::kIo;
  return error;
}

}  // namespace oncelog::html
