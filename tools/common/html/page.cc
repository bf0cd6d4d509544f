// The frame and the style of a page.
#include "tools/common/html/page.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <filesystem>
#include <system_error>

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
  namespace fs = std::filesystem;
  const auto trouble = [&](int sys_errno) {
    Error error = make_error(ErrorCode::kIo, "cannot write the report").at(path);
    error.sys_errno = sys_errno;
    return error;
  };
  std::error_code error;
  const fs::file_status old = fs::symlink_status(path, error);
  const std::string temporary = path + ".tmp" + std::to_string(::getpid());
  // Pipes, devices, links and files in a read-only directory are written in place.
  const bool is_replaceable =
      !fs::exists(old) || (fs::is_regular_file(old) && ::access(path.c_str(), W_OK) == 0);
  std::FILE* file = is_replaceable ? std::fopen(temporary.c_str(), "wbx") : nullptr;
  const bool is_temporary = file != nullptr;
  if (!is_temporary && (!is_replaceable || errno == EACCES || errno == ENAMETOOLONG))
    file = std::fopen(path.c_str(), "wb");
  if (file == nullptr) return trouble(errno);
  if (is_temporary && fs::exists(old)) fs::permissions(temporary, old.permissions(), error);
  const bool written = std::fwrite(html.data(), 1, html.size(), file) == html.size();
  if (std::fclose(file) == 0 && written &&
      (!is_temporary || std::rename(temporary.c_str(), path.c_str()) == 0))
    return {};
  const int cause = errno;
  if (is_temporary) fs::remove(temporary, error);
  return trouble(cause);
}

}  // namespace oncelog::html
