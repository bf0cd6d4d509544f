// The Kafka protocol's encoding: a message is described once, for both directions and all versions.
//
//   struct Heartbeat { std::string group; std::optional<std::string> instance; };
//   void describe(Wire& wire, Heartbeat& it) {
//     wire.string(it.group);
//     if (wire.version() >= 3) wire.nullable_string(it.instance);
//     wire.tags();
//   }
//
// FORMAT  integers are big-endian. Lengths and counts are int16 (strings) or int32 with -1 for
// null; in flexible versions they are varints of one more, 0 for null, and every struct ends with
// tagged fields.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"

#include "tools/broker/protocol/errors.h"

namespace oncelog::tools::broker {

/// A topic's UUID. All zeros means that there is none.
using TopicId = std::array<std::uint8_t, 16>;

/// The record batches of one partition. Read: a part of the message's bytes, which it borrows.
/// Written: those bytes, bytes of its own, pieces of shared memory, or ranges of files that the
/// kernel sends by itself.
struct RecordSet {
  std::span<std::byte> bytes = {};
  std::vector<FileRange> files = {};
  std::vector<std::byte> copied = {};
  std::vector<std::span<std::byte>> pieces = {};  ///< sent from where they are; none is empty
  std::shared_ptr<void> owner = nullptr;          ///< of `pieces`; held until the message is sent

  std::size_t size() const;
};

/// A message on its way out: bytes, and the records that are sent between them.
struct Encoded {
  struct Insert {
    std::size_t at = 0;  ///< before this byte of `bytes`
    FileRange range;
    std::span<std::byte> copied = {};  ///< instead of `range`, unless it is empty

    std::size_t size() const { return copied.size() + static_cast<std::size_t>(range.bytes); }
  };
  std::vector<std::byte> bytes;
  std::vector<Insert> inserts;                     ///< by `at`
  std::vector<std::shared_ptr<void>> owners = {};  ///< of the copies
  KafkaError first_error = KafkaError::kNone;      ///< among its error codes

  std::size_t size() const;
};

struct WireFormat {
  std::int16_t version = 0;
  bool flexible = false;
};

/// Reads a message, or writes one. What does not fit the bytes makes a reader fail for good: it
/// leaves values as they are from then on, and `ok` says so. Nothing is allocated by a claimed
/// length or count.
///
/// THREADS  one.
class Wire {
 public:
  /// Most elements of all arrays of one message together: a few bytes must not become gigabytes.
  static constexpr std::size_t kElementsMax = std::size_t{1} << 18;
  /// Handlers copy a topic name or group id for each element that follows it. This bounds the sum,
  /// over all elements, of the longest string that was read in their enclosing structs.
  static constexpr std::size_t kRepeatedBytesMax = std::size_t{32} << 20;

  /// Reads. LIFETIME  borrows `bytes`; so do the record sets that it reads.
  Wire(std::span<std::byte> bytes, WireFormat format)
      : format_(format), reading_(true), rest_(bytes) {}
  /// Writes.
  explicit Wire(WireFormat format) : format_(format) {}

  /// What follows is encoded in another way: the body behind a header.
  void become(WireFormat format) {
    format_ = format;
    longest_string_ = 0;
  }
  /// Lifts the limits on elements, for stored records, which must stay readable.
  void trust() { is_trusted_ = true; }
  bool is_reading() const { return reading_; }
  std::int16_t version() const { return format_.version; }

  void boolean(bool& value);
  void int8(std::int8_t& value) { integer(value); }
  void int16(std::int16_t& value) { integer(value); }
  void uint16(std::uint16_t& value) { integer(value); }
  void int32(std::int32_t& value) { integer(value); }
  void int64(std::int64_t& value) { integer(value); }
  void error(KafkaError& value);
  void uuid(TopicId& value);
  /// Strings hold at most 32,767 bytes. A writer truncates a longer one, and a reader fails.
  void string(std::string& value);
  void nullable_string(std::optional<std::string>& value);
  /// A string that is nullable from version `nullable_from` on, where empty represents null.
  void string_or_null(std::string& value, std::int16_t nullable_from);
  /// Bytes that the broker keeps for clients; null is read as empty.
  void bytes(std::string& value);
  /// Null is read as empty.
  void records(RecordSet& value);

  /// Null is read as empty. Each element is described by `describe(wire, element)`.
  template <class T>
  void array(std::vector<T>& items) {
    array(items, [](Wire& wire, T& item) { describe(wire, item); });
  }
  template <class T, class Describe>
  void array(std::vector<T>& items, const Describe& describe_item) {
    elements(items, count(items.size()).value_or(0), describe_item);
  }
  template <class T>
  void nullable_array(std::optional<std::vector<T>>& items) {
    const auto present = count(items ? std::optional(items->size()) : std::nullopt);
    if (reading_) items = present ? std::optional(std::vector<T>()) : std::nullopt;
    if (items) elements(*items, present.value_or(0), [](Wire& w, T& item) { describe(w, item); });
  }

  /// A struct after a byte that is negative for null.
  template <class T, class Describe>
  void nullable_struct(std::optional<T>& value, const Describe& describe_value) {
    std::int8_t presence = value ? 1 : -1;
    int8(presence);
    if (reading_) value = presence < 0 ? std::nullopt : std::optional(T());
    if (value) describe_value(*this, *value);
  }

  struct TaggedField {
    std::uint32_t tag = 0;
    bool present = false;  ///< whether a writer includes the field
    std::function<void(Wire&)> describe_value;
  };
  /// The tagged fields that end each struct in flexible versions. `known` is sorted by tag. A
  /// reader skips other tags.
  void tags(std::initializer_list<TaggedField> known = {});

  /// Reading: everything so far was there. Always true of a writer.
  bool ok() const { return fault_ == nullptr; }
  /// What was wrong first; null when nothing was.
  const char* fault() const { return fault_; }
  /// Reading: the bytes that have not been read yet.
  std::span<std::byte> rest() const { return rest_; }
  /// What was written. The writer is empty afterwards.
  Encoded take() && { return std::move(out_); }

 private:
  template <class T>
  void integer(T& value) {
    if (reading_) {
      const std::uint64_t read = read_integer(sizeof(T));
      if (ok()) value = static_cast<T>(static_cast<std::make_unsigned_t<T>>(read));
    } else {
      write_integer(static_cast<std::make_unsigned_t<T>>(value), sizeof(T));
    }
  }
  template <class T, class Describe>
  void elements(std::vector<T>& items, std::size_t present, const Describe& describe_item) {
    if (!reading_) {
      for (T& item : items)
        describe_item(*this, item);
      return;
    }
    items.clear();
    const std::size_t enclosing = longest_string_;
    for (std::size_t i = 0; i < present && ok(); ++i) {
      // NOLINTNEXTLINE(performance-inefficient-vector-operation): not by what the client claims.
      describe_item(*this, items.emplace_back());
      longest_string_ = enclosing;
    }
  }

  std::uint64_t read_integer(std::size_t size);
  void write_integer(std::uint64_t value, std::size_t size);
  std::uint32_t read_varint();
  void write_varint(std::uint32_t value);
  /// An array's count, a string's or a byte field's length. `plain_size`: of versions that are not
  /// flexible. Nothing: null.
  std::optional<std::size_t> length(std::optional<std::size_t> value, std::size_t plain_size);
  std::optional<std::size_t> count(std::optional<std::size_t> value);
  std::span<std::byte> take_bytes(std::size_t size);
  void append(std::span<const std::byte> bytes);
  std::optional<std::size_t> string_length(const std::string* value);
  void write_tags(std::initializer_list<TaggedField> known);
  void text(std::string& value, std::optional<std::size_t> size);
  void fail(const char* why);

  WireFormat format_;
  bool reading_ = false;
  bool is_trusted_ = false;
  std::span<std::byte> rest_;       // reading: what is left
  std::size_t elements_ = 0;        // reading: of all arrays so far
  std::size_t longest_string_ = 0;  // reading: in this struct and those that enclose it
  std::size_t repeated_bytes_ = 0;  // reading: see kRepeatedBytesMax
  const char* fault_ = nullptr;
  Encoded out_;
};

/// The element of an array that was a single value in earlier versions of its message.
template <class T>
T& sole_element(std::vector<T>& items) {
  return items.empty() ? items.emplace_back() : items.front();
}

/// The field in which a broker says for how long it holds a client back: never, here.
inline void describe_throttle(Wire& wire) {
  std::int32_t none_ms = 0;
  wire.int32(none_ms);
}

inline void describe(Wire& wire, std::int32_t& value) {
  wire.int32(value);
}
inline void describe(Wire& wire, std::int64_t& value) {
  wire.int64(value);
}
inline void describe(Wire& wire, std::string& value) {
  wire.string(value);
}
inline void describe(Wire& wire, TopicId& value) {
  wire.uuid(value);
}

}  // namespace oncelog::tools::broker
