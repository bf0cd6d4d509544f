// One request to the Kafka loader per connection, so that threads and forked processes share
// nothing.
#include "tools/torture/kafka/loader.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include "storage/base/endian.h"
#include "storage/io/unique_fd.h"
#include "tools/common/byte_reader.h"

namespace oncelog::torture::kafka {
namespace {

using Message = std::vector<std::byte>;

std::string_view socket_path() {
  const char* const path = std::getenv("ONCELOG_KAFKA_LOADER");  // NOLINT(concurrency-mt-unsafe)
  return path == nullptr ? "" : path;
}

Error loader_error(const std::string& cause) {
  std::string message = "ONCELOG_KAFKA_LOADER=";
  message.append(socket_path()).append(": ").append(cause);
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

Error socket_error() {
  return loader_error(std::generic_category().message(errno));
}

void put_number(Message& out, std::int64_t number) {
  out.resize(out.size() + sizeof number);
  store_be(out, out.size() - sizeof number, number);
}

void put_bytes(Message& out, std::span<const std::byte> bytes) {
  put_number(out, std::ssize(bytes));
  out.insert(out.end(), bytes.begin(), bytes.end());
}

void put_files(Message& out, const FileMap& files) {
  put_number(out, std::ssize(files));
  for (const auto& [name, bytes] : files) {
    put_bytes(out, bytes_of(name));
    put_bytes(out, bytes);
  }
}

std::int64_t get_number(tools::ByteReader& in) {
  return in.big_endian<std::int64_t>();
}

Message get_bytes(tools::ByteReader& in) {
  const std::span<const std::byte> field = in.bytes(in.big_endian<std::uint64_t>());
  return {field.begin(), field.end()};
}

Loaded read_response(tools::ByteReader& in) {
  Loaded out;
  out.refusal = text_of(get_bytes(in));
  if (!out.refusal.empty()) return out;
  out.log_start = get_number(in);
  out.log_end = get_number(in);
  for (std::int64_t left = get_number(in); left > 0 && in.ok(); --left)
    out.batches.push_back({get_number(in), get_number(in), get_bytes(in)});
  for (std::int64_t left = get_number(in); left > 0 && in.ok(); --left)
    out.committed.push_back(get_number(in));
  for (std::int64_t left = get_number(in); left > 0 && in.ok(); --left) {
    std::string name = text_of(get_bytes(in));
    out.files.emplace(std::move(name), get_bytes(in));
  }
  return out;
}

Result<Message> call_loader(std::span<const std::byte> request) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket_path().empty()) return loader_error("not set; run ./test kafka");
  if (socket_path().size() >= sizeof address.sun_path) return loader_error("the path is too long");
  socket_path().copy(std::data(address.sun_path), sizeof address.sun_path);
  const UniqueFd peer(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast)
  const auto* const generic = reinterpret_cast<const sockaddr*>(&address);
  if (!peer.valid() || ::connect(peer.get(), generic, sizeof address) != 0) return socket_error();
  while (!request.empty()) {
    const ssize_t sent = ::send(peer.get(), request.data(), request.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return socket_error();
    if (sent > 0) request = request.subspan(static_cast<std::size_t>(sent));
  }
  Message response;
  std::array<std::byte, 16384> chunk{};
  while (const ssize_t received = ::recv(peer.get(), chunk.data(), chunk.size(), 0)) {
    if (received < 0 && errno != EINTR) return socket_error();
    if (received > 0) response.insert(response.end(), chunk.begin(), chunk.begin() + received);
  }
  return response;
}

}  // namespace

bool has_loader() {
  return !socket_path().empty();
}

Result<Loaded> load(const DirectoryImage& image, const LoaderConfig& config) {
  Message request;
  put_number(request, config.index_interval_bytes);
  put_number(request, config.segment_index_bytes);
  put_number(request, config.now_ms);
  put_number(request, config.producer_expiration_ms);
  put_bytes(request, bytes_of(image.partition_directory));
  put_files(request, image.root_files);
  put_files(request, image.files);
  ONCELOG_TRY_ASSIGN(const Message response, call_loader(request));
  tools::ByteReader reader(response);
  Loaded loaded = read_response(reader);
  if (!reader.ok()) return loader_error("the response is truncated");
  return loaded;
}

DirectoryImage without_derived_files(DirectoryImage image) {
  image.root_files.erase(".kafka_cleanshutdown");
  image.root_files.erase("recovery-point-offset-checkpoint");
  std::erase_if(image.files, [](const auto& file) {
    return file.first.ends_with("index") || file.first.ends_with(".snapshot");
  });
  return image;
}

}  // namespace oncelog::torture::kafka
