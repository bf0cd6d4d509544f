// Names and creates the oncelog-lost-journal-* files.
#include "storage/journal/journal_loss.h"

#include <array>
#include <charconv>
#include <cstddef>
#include <memory>

#include "storage/internal/own_files.h"

namespace oncelog {
namespace {

struct CauseText {
  std::string_view suffix;
  std::string_view description;
};
constexpr std::array<CauseText, 3> kCauses{{
    {".corrupt", " was corrupt or truncated; any partition may have lost acknowledged records"},
    {".missing",
     " was removed before its replay; any partition may have lost acknowledged records"},
    {".orphaned", " had acknowledged records of a partition whose directory was missing"},
}};

std::string file_name_of(const JournalLoss& loss) {
  return std::string(kJournalLossPrefix) + std::to_string(loss.number) + '-' +
         std::to_string(loss.generation) +
         std::string(kCauses.at(static_cast<std::size_t>(loss.cause)).suffix);
}

}  // namespace

std::string to_string(const JournalLoss& loss) {
  return journal_file_name(loss.number) +
         std::string(kCauses.at(static_cast<std::size_t>(loss.cause)).description);
}

std::optional<JournalLoss> parse_journal_loss(std::string_view name) {
  if (!name.starts_with(kJournalLossPrefix)) return std::nullopt;
  const char* const end = name.data() + name.size();
  JournalLoss loss;
  std::from_chars(name.data() + kJournalLossPrefix.size(), end, loss.number);
  std::from_chars(name.data() + name.rfind('-') + 1, end, loss.generation);
  for (std::size_t i = 0; i < kCauses.size(); ++i) {
    loss.cause = static_cast<JournalLoss::Cause>(i);
    if (name == file_name_of(loss)) return loss;
  }
  return std::nullopt;
}

Status record_journal_loss(FileSystem& files, const std::string& directory,
                           const JournalLoss& loss) {
  const std::string path = directory + '/' + file_name_of(loss);
  if (!files.link(journal_path(directory, loss.number), path).ok()) {
    // The journal is missing, the record exists, or the file system has no hard links.
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kCreate));
    ONCELOG_TRY(file->sync());
  }
  return files.sync_directory(directory);
}

}  // namespace oncelog
