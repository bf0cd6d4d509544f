// The programs of the table, and the classification of their files.
#include "tools/torture/disk/table_cases.h"

#include <algorithm>
#include <array>
#include <optional>

namespace oncelog::torture::disk {
namespace {

constexpr std::size_t kSector = 512;
constexpr std::size_t kBytes = 16384;
constexpr std::size_t kUneven = 5000;

std::string old_bytes(std::size_t count = kBytes) {
  return std::string(count, 'o');
}
std::string new_bytes(std::size_t count = kBytes) {
  return std::string(count, 'n');
}

void nothing(Folder& /*folder*/) {}
void old_file(Folder& folder) {
  folder.write("f", old_bytes());
}
void sync_another(Folder& folder) {
  folder.write("another", "x");
  folder.sync_file("another");
}

std::string new_file(const Folder& folder) {
  return classify(folder.read("f"), {}, new_bytes());
}
std::string old_or_new(const Folder& folder) {
  return classify(folder.read("f"), old_bytes(), new_bytes());
}
std::string appended(const Folder& folder) {
  return classify(folder.read("f"), old_bytes(kUneven), old_bytes(kUneven) + new_bytes(kUneven));
}

bool all_are(std::string_view text, char letter) {
  return std::all_of(text.begin(), text.end(), [letter](char c) { return c == letter; });
}

const std::array<TableCase, 15> kCases{{
    {"new file, write, fdatasync; directory not synced", nothing,
     [](Folder& folder) {
       folder.write("f", new_bytes());
       folder.sync_data("f");
     },
     new_file},
    {"new directory, file in it, fsync of the file only", nothing,
     [](Folder& folder) {
       folder.make_directory("d");
       folder.write("d/f", new_bytes());
       folder.sync_file("d/f");
     },
     [](const Folder& folder) { return classify(folder.read("d/f"), {}, new_bytes()); }},
    {"new file not synced, renamed over the old one, directory synced", old_file,
     [](Folder& folder) {
       folder.write("temp", new_bytes());
       folder.rename("temp", "f");
       folder.sync_directory();
     },
     old_or_new},
    {"new file not synced, renamed to a new name, directory synced", nothing,
     [](Folder& folder) {
       folder.write("temp", new_bytes());
       folder.rename("temp", "f");
       folder.sync_directory();
     },
     new_file},
    {"new file synced, renamed over the old one; directory not synced", old_file,
     [](Folder& folder) {
       folder.write("temp", new_bytes());
       folder.sync_file("temp");
       folder.rename("temp", "f");
     },
     old_or_new},
    {"new file synced, renamed over the old one, directory synced", old_file,
     [](Folder& folder) {
       folder.write("temp", new_bytes());
       folder.sync_file("temp");
       folder.rename("temp", "f");
       folder.sync_directory();
     },
     old_or_new},
    {"renamed a to b, fsync of b only", [](Folder& folder) { folder.write("a", old_bytes()); },
     [](Folder& folder) {
       folder.rename("a", "b");
       folder.sync_file("b");
     },
     [](const Folder& folder) {
       const bool a = folder.read("a").has_value();
       const bool b = folder.read("b").has_value();
       return std::string(a ? (b ? "both" : "a") : (b ? "b" : "neither"));
     }},
    {"append, not synced; another file synced",
     [](Folder& folder) { folder.write("f", old_bytes(kUneven)); },
     [](Folder& folder) {
       folder.append("f", new_bytes(kUneven));
       sync_another(folder);
     },
     appended},
    {"append, sync_file_range; another file synced",
     [](Folder& folder) { folder.write("f", old_bytes(kUneven)); },
     [](Folder& folder) {
       folder.append("f", new_bytes(kUneven));
       folder.start_writeback("f");
       sync_another(folder);
     },
     appended},
    {"append, fdatasync", [](Folder& folder) { folder.write("f", old_bytes(kUneven)); },
     [](Folder& folder) {
       folder.append("f", new_bytes(kUneven));
       folder.sync_data("f");
     },
     appended},
    {"unlink; another new file synced", old_file,
     [](Folder& folder) {
       folder.remove("f");
       sync_another(folder);
     },
     [](const Folder& folder) {
       return std::string(folder.read("f").has_value() ? "still there" : "gone");
     }},
    {"write into allocated space, not synced; another file synced",
     [](Folder& folder) { folder.allocate("f", kBytes); },
     [](Folder& folder) {
       folder.write("f", new_bytes());
       sync_another(folder);
     },
     new_file},
    {"overwrite in place with O_DIRECT, not synced", old_file,
     [](Folder& folder) { folder.write_direct("f", new_bytes(), 0, false); }, old_or_new},
    {"append with O_DIRECT and O_DSYNC", old_file,
     [](Folder& folder) { folder.write_direct("f", new_bytes(), kBytes, true); },
     [](const Folder& folder) {
       return classify(folder.read("f"), old_bytes(), old_bytes() + new_bytes());
     }},
    {"truncate, not synced; another file synced", old_file,
     [](Folder& folder) {
       folder.truncate("f", kUneven);
       sync_another(folder);
     },
     [](const Folder& folder) {
       const auto found = folder.read("f");
       if (found == old_bytes(kUneven)) return std::string("cut");
       return classify(found, old_bytes(), {});
     }},
}};

}  // namespace

std::span<const TableCase> table_cases() {
  return kCases;
}

std::string classify(const std::optional<std::string>& found, const std::string& before,
                     const std::string& after) {
  if (!found) return "absent";
  if (*found == after) return "new";
  if (found->empty()) return "EMPTY";
  if (*found == before) return "old";
  const std::string_view text = *found;
  if (all_are(text, '\0')) return "zeros";
  const std::string_view rest = text.substr(std::min(before.size(), text.size()));
  if (!before.empty() && text.starts_with(before) && all_are(rest, '\0')) return "old + zeros";
  bool zeros = false;
  bool olds = false;
  for (std::size_t at = 0; at < text.size(); at += kSector) {
    const std::string_view sector = text.substr(at, kSector);
    const bool is_new = at < after.size() && sector == after.substr(at, sector.size());
    const bool is_old = at < before.size() && sector == before.substr(at, sector.size());
    if (!is_new && !is_old && !all_are(sector, '\0')) return "other";
    olds = olds || (is_old && !is_new);
    zeros = zeros || (!is_new && !is_old);
  }
  if (zeros) return olds ? "old, new and zeros" : "new + zeros";
  return text.size() < after.size() && !olds ? "a part of new" : "torn";
}

}  // namespace oncelog::torture::disk
