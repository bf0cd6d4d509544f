// Requests out of a socket's bytes, and answers into one.
#include <fcntl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <random>

#include <gtest/gtest.h>
#include <malloc.h>

#include "tests/support/temp_directory.h"
#include "tests/tools/broker/bytes.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/output.h"
#include "tools/broker/requests/copied_records.h"
#include "tools/broker/server/frame_reader.h"

namespace oncelog::tools::broker {
namespace {

std::vector<std::byte> framed(std::size_t size, char fill) {
  std::vector<std::byte> bytes;
  for (int shift = 24; shift >= 0; shift -= 8)
    bytes.push_back(static_cast<std::byte>(size >> shift & 0xff));
  bytes.resize(bytes.size() + size, static_cast<std::byte>(fill));
  return bytes;
}

TEST(FrameReader, FindsRequestsHoweverTheyAreCut) {
  const auto memory = std::make_shared<RequestMemory>(std::size_t{1} << 30);
  std::vector<std::byte> stream;
  const std::vector<std::size_t> sizes{10, 70'000, 11, 200'000, 16'384, 12};
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    const std::vector<std::byte> frame = framed(sizes[i], static_cast<char>('a' + i));
    stream.insert(stream.end(), frame.begin(), frame.end());
  }
  for (const std::size_t piece : {std::size_t{1}, std::size_t{977}, std::size_t{50'000}}) {
    FrameReader reader(*memory, 1 << 20);
    std::vector<std::size_t> found;
    for (std::size_t at = 0; at < stream.size();) {
      const std::span<std::byte> room = reader.room();
      const std::size_t count = std::min({piece, room.size(), stream.size() - at});
      std::copy_n(stream.begin() + static_cast<std::ptrdiff_t>(at), count, room.begin());
      reader.received(count);
      at += count;
      for (Frame frame; reader.next(frame) == FrameReader::Next::kFrame;) {
        const auto expected = static_cast<std::byte>('a' + found.size());
        EXPECT_EQ(frame.bytes().front(), expected);
        EXPECT_EQ(frame.bytes().back(), expected);
        found.push_back(frame.size);
      }
    }
    EXPECT_EQ(found, sizes);
    EXPECT_TRUE(reader.is_empty());
  }
  EXPECT_EQ(memory->used(), 0U);
}

TEST(FrameReader, KeepsTheBytesOfALargeRequestThroughItsSteps) {
  const auto memory = std::make_shared<RequestMemory>(std::size_t{1} << 30);
  std::vector<std::byte> stream = framed(5'500'000, 'a');
  for (std::size_t i = 4; i < stream.size(); i += 1'001)
    stream[i] = static_cast<std::byte>(i % 251);
  FrameReader reader(*memory, 8 << 20);
  Frame frame;
  const auto heap_bytes = [] { return ::mallinfo2().uordblks + ::mallinfo2().hblkhd; };
  const std::size_t heap_before = heap_bytes();

  for (std::span<const std::byte> rest = stream; reader.next(frame) == FrameReader::Next::kBytes;) {
    const std::span<std::byte> room = reader.room();
    const std::size_t count = std::min(room.size(), rest.size());
    std::copy_n(rest.data(), count, room.data());
    reader.received(count);
    rest = rest.subspan(count);
  }

  EXPECT_TRUE(std::ranges::equal(frame.bytes(), std::span(stream).subspan(4)));
  EXPECT_LT(heap_bytes(), heap_before + 100'000) << "each thread's arena would keep the steps";
}

TEST(FrameReader, RefusesLengthsThatNoRequestHas) {
  const auto memory = std::make_shared<RequestMemory>(1 << 20);
  for (const char* length : {"00000000", "00000009", "00010001", "ffffffff", "47455420"}) {
    FrameReader reader(*memory, 1 << 16);
    const std::vector<std::byte> bytes = from_hex(length);
    std::copy(bytes.begin(), bytes.end(), reader.room().begin());
    reader.received(bytes.size());
    Frame frame;
    EXPECT_EQ(reader.next(frame), FrameReader::Next::kBad) << length;
  }
}

/// A file of the real machine with `bytes` bytes 'f'.
std::shared_ptr<File> file_of(std::size_t bytes) {
  const test::TempDirectory directory;
  const std::string path = directory.path("file");
  const auto io = make_system_io({.backend = IoBackend::kPosix});
  auto file = *(*io)->files().open(path, OpenMode::kCreate);
  const std::vector<std::byte> content(bytes, std::byte{'f'});
  EXPECT_TRUE(file->write_at(0, content).ok());
  std::remove(path.c_str());
  return file;
}

// What the reader does not take stays in the file, not in memory.
TEST(Output, SendsQueuedSmallMessagesInOneSystemCall) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends.data()), 0);
  Stream writer{Descriptor(ends[0])};
  const Descriptor reader(ends[1]);
  Output output;
  for (const char* const hex : {"61", "62 63", "64"})
    output.add({from_hex(hex), {}});

  ASSERT_TRUE(output.send_to(writer).ok());

  std::array<char, 8> packet{};
  EXPECT_EQ(::recv(reader.get(), packet.data(), packet.size(), 0), 4);
  EXPECT_STREQ(packet.data(), "abcd");
}

TEST(Output, SendsBytesAndFilesInTheirOrderToASlowReader) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  Stream writer{Descriptor(ends[0])};
  const Descriptor reader(ends[1]);
  constexpr std::size_t kFileBytes = 3'000'000;
  Encoded message;
  message.bytes = from_hex("61 62");
  message.inserts = {{1, {file_of(kFileBytes), 0, kFileBytes}}};
  Output output;
  output.add(message);
  output.add({from_hex("63"), {}});

  std::string got;
  std::array<char, 100'000> chunk{};
  while (!output.is_empty()) {
    ASSERT_TRUE(output.send_to(writer).ok());
    for (ssize_t n = 0; (n = ::recv(reader.get(), chunk.data(), chunk.size(), 0)) > 0;)
      got.append(chunk.data(), static_cast<std::size_t>(n));
  }

  EXPECT_EQ(got, "a" + std::string(kFileBytes, 'f') + "bc");
}

TEST(Output, SendsThousandsOfCopiesBetweenBytesAndFilesToASlowReader) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  Stream writer{Descriptor(ends[0])};
  const Descriptor reader(ends[1]);
  const std::shared_ptr<File> file = file_of(3);
  Wire wire(WireFormat{});
  std::string expected;
  const auto copies = std::make_shared<ResponseCopies>();
  for (std::size_t i = 0; i < 3'000; ++i) {
    const bool is_file = i % 1'400 == 7;
    const std::string bytes = is_file ? "fff" : std::to_string(i) + std::string(i % 500, 'c');
    RecordSet records{.owner = copies};
    if (is_file) {
      records.files = {{file, 0, 3}};
    } else {
      copies->append(std::as_bytes(std::span(bytes)), records.pieces);
    }
    wire.records(records);
    expected += {0, 0, static_cast<char>(bytes.size() >> 8), static_cast<char>(bytes.size())};
    expected += bytes;
  }
  Output output;
  output.add(std::move(wire).take());
  output.add({from_hex("63"), {}});

  std::string got;
  std::array<char, 100'000> chunk{};
  while (!output.is_empty()) {
    ASSERT_TRUE(output.send_to(writer).ok());
    for (ssize_t n = 0; (n = ::recv(reader.get(), chunk.data(), chunk.size(), 0)) > 0;)
      got.append(chunk.data(), static_cast<std::size_t>(n));
  }

  EXPECT_TRUE(got == expected + "c");
  EXPECT_EQ(copies.use_count(), 1);
}

TEST(Output, CopiesFilesIfSendfileFails) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  Stream writer{Descriptor(ends[0])};
  const Descriptor reader(ends[1]);
  ASSERT_EQ(::fcntl(writer.descriptor(), F_SETFL, O_NONBLOCK | O_APPEND),
            0);  // sendfile gives EINVAL
  std::string records;
  while (records.size() < 1'000'000)
    records += std::to_string(records.size());
  const std::shared_ptr<File> file = file_of(0);
  ASSERT_TRUE(file->write_at(0, std::as_bytes(std::span(records))).ok());
  Output output;
  output.add({from_hex("61 62"), {{1, {file, 7, 900'000}}, {2, {file, 0, 3}}}});

  std::string got;
  std::array<char, 100'000> chunk{};
  while (!output.is_empty()) {
    ASSERT_TRUE(output.send_to(writer).ok());
    for (ssize_t n = 0; (n = ::recv(reader.get(), chunk.data(), chunk.size(), 0)) > 0;)
      got.append(chunk.data(), static_cast<std::size_t>(n));
  }
  EXPECT_TRUE(got == "a" + records.substr(7, 900'000) + "b012");
  EXPECT_EQ(output.sendfile_error().value_or(Error()).sys_errno, EINVAL);

  output.add({{}, {{0, {file, std::ssize(records) - 1, 2}}}});
  EXPECT_EQ(output.send_to(writer).error().path, file->path());
}

}  // namespace
}  // namespace oncelog::tools::broker
