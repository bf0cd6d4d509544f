// Writing and reading recorded disks.
#include "tools/torture/disk/log_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/base/xxh3.h"
#include "storage/io/os_error.h"
#include "storage/io/path_guard.h"
#include "tools/common/byte_reader.h"

namespace oncelog::torture::disk {
namespace {

constexpr std::string_view kMagic = "oncelog block log 1\n";
constexpr std::size_t kIntegerBytes = 8;

using Bytes = std::vector<std::byte>;
using Kind = BlockLog::Entry::Kind;

void put(Bytes& out, std::uint64_t value) {
  for (std::size_t i = 0; i < kIntegerBytes; ++i)
    out.push_back(static_cast<std::byte>(value >> (8 * i)));
}

void put(Bytes& out, std::span<const std::byte> bytes) {
  out.insert(out.end(), bytes.begin(), bytes.end());
}

std::span<const std::byte> bytes_of(std::string_view text) {
  return std::as_bytes(std::span(text));
}

std::uint64_t read_integer(tools::ByteReader& reader) {
  return reader.little_endian<std::uint64_t>();
}

Bytes encode(const SavedLog& saved) {
  Bytes out;
  put(out, bytes_of(kMagic));
  put(out, saved.note.size());
  put(out, bytes_of(saved.note));
  put(out, saved.sector_bytes);
  put(out, saved.base.size_bytes());
  put(out, saved.base.pages());
  saved.base.for_each_page([&out](std::uint64_t offset, const SparseDisk::Page& page) {
    put(out, offset);
    put(out, page);
  });
  put(out, saved.log.size());
  for (std::size_t at = 0; at < saved.log.size(); ++at) {
    const BlockLog::Entry& entry = saved.log[at];
    put(out, static_cast<std::uint64_t>(entry.kind));
    put(out, entry.offset);
    put(out, entry.bytes.size());
    put(out, entry.bytes);
  }
  put(out, xxh3_64(out));
  return out;
}

bool decode_entry(tools::ByteReader& reader, BlockLog& log) {
  const std::uint64_t kind = read_integer(reader);
  const std::uint64_t offset = read_integer(reader);
  const auto bytes = reader.bytes(read_integer(reader));
  if (!reader.ok() || kind > static_cast<std::uint64_t>(Kind::kMark)) return false;
  switch (static_cast<Kind>(kind)) {
    case Kind::kWrite:
      log.add_write(offset, bytes);
      break;
    case Kind::kFlush:
      log.add_flush();
      break;
    case Kind::kMark:
      log.add_mark(bytes);
      break;
  }
  return true;
}

bool decode(std::span<const std::byte> file, SavedLog& saved) {
  if (file.size() < kIntegerBytes) return false;
  const auto body = file.first(file.size() - kIntegerBytes);
  tools::ByteReader checksum(file.last(kIntegerBytes));
  if (read_integer(checksum) != xxh3_64(body)) return false;
  tools::ByteReader reader(body);
  const auto magic = reader.bytes(kMagic.size());
  if (!reader.ok() || std::memcmp(magic.data(), kMagic.data(), kMagic.size()) != 0) return false;
  for (const std::byte one : reader.bytes(read_integer(reader)))
    saved.note += static_cast<char>(one);
  saved.sector_bytes = static_cast<std::size_t>(read_integer(reader));
  if (saved.sector_bytes < kSectorBytesMin) return false;
  saved.base = SparseDisk(read_integer(reader));
  const std::uint64_t pages = read_integer(reader);
  for (std::uint64_t i = 0; i < pages && reader.ok(); ++i) {
    const std::uint64_t offset = read_integer(reader);
    saved.base.write(offset, reader.bytes(SparseDisk::kPageBytes));
  }
  const std::uint64_t entries = read_integer(reader);
  for (std::uint64_t i = 0; i < entries; ++i)
    if (!decode_entry(reader, saved.log)) return false;
  return reader.is_complete();
}

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using OwnedFile = std::unique_ptr<std::FILE, CloseFile>;

Result<OwnedFile> open_log_file(const std::string& path, int flags, const char* what) {
  ONCELOG_TRY_ASSIGN(UniqueFd opened, PathGuard().open(path, flags, 0666, what));
  OwnedFile file(::fdopen(opened.get(), flags == O_RDONLY ? "rb" : "wb"));
  if (file == nullptr) return os_error(errno, what, path);
  static_cast<void>(opened.release());
  return file;
}

}  // namespace

Status save_log(const std::string& path, const SavedLog& saved) {
  ONCELOG_TRY_ASSIGN(OwnedFile file,
                     open_log_file(path, O_WRONLY | O_CREAT | O_TRUNC, "cannot create"));
  const Bytes bytes = encode(saved);
  if (std::fwrite(bytes.data(), 1, bytes.size(), file.get()) != bytes.size() ||
      std::fclose(file.release()) != 0)
    return os_error(errno, "cannot write", path);
  return {};
}

Result<SavedLog> load_log(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const OwnedFile file, open_log_file(path, O_RDONLY, "cannot open"));
  Bytes bytes;
  constexpr std::size_t kChunk = 1 << 20;
  std::size_t got = 0;
  do {
    bytes.resize(bytes.size() + kChunk);
    got = std::fread(bytes.data() + bytes.size() - kChunk, 1, kChunk, file.get());
    bytes.resize(bytes.size() - kChunk + got);
  } while (got == kChunk);
  SavedLog saved;
  if (!decode(bytes, saved))
    return make_error(ErrorCode::kCorruptBatch, "invalid or truncated disk recording").at(path);
  return saved;
}

}  // namespace oncelog::torture::disk
