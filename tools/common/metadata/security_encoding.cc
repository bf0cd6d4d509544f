// The records of oncelog.security.
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "storage/base/crc32c.h"
#include "tools/common/byte_reader.h"
#include "tools/common/metadata/security_file.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::string_view kSecurityMagic = "OLSECURE";
constexpr std::uint32_t kSecurityVersion = 1;

enum class SecurityRecord : std::uint8_t {
  kHeader = 1,
  kWrites = 2,
  kAcl = 3,
  kCredential = 4,
  kKafkaAcl = 5,
  kKafkaCredential = 6,
  kEnd = 7,
};

std::span<const std::byte> span_of(std::string_view bytes) {
  return std::as_bytes(std::span(bytes));
}

class SecurityEncoder {
 public:
  template <class T>
  SecurityEncoder& put(T value) {
    append(body_, value);
    return *this;
  }
  SecurityEncoder& put_bytes(std::string_view bytes) {
    put(static_cast<std::uint32_t>(bytes.size()));
    body_ += bytes;
    return *this;
  }
  SecurityEncoder& put_id(const TopicId& id) {
    for (const std::uint8_t byte : id)
      put(byte);
    return *this;
  }
  SecurityEncoder& put_acl(const Acl& acl) {
    put(acl.resource_type).put(acl.pattern_type).put(acl.operation).put(acl.permission);
    return put_bytes(acl.resource_name).put_bytes(acl.principal).put_bytes(acl.host);
  }
  SecurityEncoder& put_credential(const ScramUser& user, const ScramCredential& credential) {
    put_bytes(user.first).put(user.second).put(credential.iterations).put_bytes(credential.salt);
    return put_bytes(credential.stored_key).put_bytes(credential.server_key);
  }
  void end_record() {
    crc_ = crc32c(span_of(body_), crc_);
    append(file_, static_cast<std::uint32_t>(body_.size()));
    append(file_, crc_);
    file_ += body_;
    body_.clear();
  }
  std::string take() && { return std::move(file_); }

 private:
  template <class T>
  static void append(std::string& out, T value) {
    for (std::size_t left = sizeof(T); left > 0; --left)
      out += static_cast<char>(static_cast<std::uint64_t>(value) >> (8 * (left - 1)));
  }

  std::string file_{kSecurityMagic};
  std::string body_;
  std::uint32_t crc_ = 0;
};

std::string take_bytes(ByteReader& in) {
  const std::span<const std::byte> bytes = in.bytes(in.big_endian<std::uint32_t>());
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

template <class Code>
Code take_code(ByteReader& in) {
  return static_cast<Code>(in.big_endian<std::uint8_t>());
}

Acl take_acl(ByteReader& in) {
  Acl acl;
  acl.resource_type = take_code<ResourceType>(in);
  acl.pattern_type = take_code<PatternType>(in);
  acl.operation = take_code<AclOperation>(in);
  acl.permission = take_code<AclPermission>(in);
  acl.resource_name = take_bytes(in);
  acl.principal = take_bytes(in);
  acl.host = take_bytes(in);
  return acl;
}

void take_credential(ByteReader& in, ScramCredentials& credentials) {
  const std::string user = take_bytes(in);
  ScramCredential& credential = credentials[{user, take_code<ScramMechanism>(in)}];
  credential.iterations = in.big_endian<std::int32_t>();
  credential.salt = take_bytes(in);
  credential.stored_key = take_bytes(in);
  credential.server_key = take_bytes(in);
}

Status take_record(SecurityRecord type, ByteReader& in, SecurityFile& contents) {
  switch (type) {
    case SecurityRecord::kHeader:
      if (const auto version = in.big_endian<std::uint32_t>(); version != kSecurityVersion)
        return make_error(ErrorCode::kUnsupportedFormat, text("unsupported version {}", version));
      contents.has_metadata_log = in.big_endian<std::uint8_t>() != 0;
      return {};
    case SecurityRecord::kWrites:
      contents.history.push_back({take_bytes(in), in.big_endian<std::int64_t>()});
      return {};
    case SecurityRecord::kAcl:
      contents.acls.insert(take_acl(in));
      return {};
    case SecurityRecord::kCredential:
      take_credential(in, contents.credentials);
      return {};
    case SecurityRecord::kKafkaAcl: {
      TopicId id{};
      for (std::uint8_t& byte : id)
        byte = in.big_endian<std::uint8_t>();
      contents.kafka_acls[id] = take_acl(in);
      return {};
    }
    case SecurityRecord::kKafkaCredential:
      take_credential(in, contents.kafka_credentials);
      return {};
    case SecurityRecord::kEnd:
      return {};
  }
  return make_error(ErrorCode::kUnsupportedFormat,
                    text("unknown record type {}", static_cast<int>(type)));
}

}  // namespace

std::string encode_security_file(const SecurityFile& contents) {
  SecurityEncoder out;
  out.put(SecurityRecord::kHeader).put(kSecurityVersion);
  out.put(static_cast<std::uint8_t>(contents.has_metadata_log)).end_record();
  for (const TopicWrites& writes : contents.history)
    out.put(SecurityRecord::kWrites).put_bytes(writes.run).put(writes.count).end_record();
  for (const Acl& acl : contents.acls)
    out.put(SecurityRecord::kAcl).put_acl(acl).end_record();
  for (const auto& [user, credential] : contents.credentials)
    out.put(SecurityRecord::kCredential).put_credential(user, credential).end_record();
  for (const auto& [id, acl] : contents.kafka_acls)
    out.put(SecurityRecord::kKafkaAcl).put_id(id).put_acl(acl).end_record();
  for (const auto& [user, credential] : contents.kafka_credentials)
    out.put(SecurityRecord::kKafkaCredential).put_credential(user, credential).end_record();
  out.put(SecurityRecord::kEnd).end_record();
  return std::move(out).take();
}

Result<SecurityFile> decode_security_file(std::string_view bytes, const std::string& path) {
  std::int64_t position = 0;
  const auto corrupt = [&](std::string_view why) {
    return make_error(ErrorCode::kDamaged,
                      text("the file with the ACLs and SCRAM credentials is corrupt; {}. Cause: {}",
                           kSecurityFileRemedy, why))
        .at(path, position);
  };
  if (!bytes.starts_with(kSecurityMagic)) return corrupt("it has a wrong magic number");
  ByteReader file(span_of(bytes.substr(kSecurityMagic.size())));
  SecurityFile contents;
  std::uint32_t crc = 0;
  for (SecurityRecord type{}; type != SecurityRecord::kEnd;) {
    position = std::ssize(bytes) - std::ssize(file.rest());
    const auto length = file.big_endian<std::uint32_t>();
    const auto stored_crc = file.big_endian<std::uint32_t>();
    ByteReader record(file.bytes(length));
    if (!file.ok()) return corrupt("it ends inside a record or before the last one");
    crc = crc32c(record.rest(), crc);
    if (length == 0 || crc != stored_crc) return corrupt("a record has a wrong CRC");
    type = take_code<SecurityRecord>(record);
    if (Status taken = take_record(type, record, contents); !taken.ok())
      return std::move(taken).error().at(path, position);
    if (!record.is_complete()) return corrupt("a record is malformed");
  }
  position = std::ssize(bytes) - std::ssize(file.rest());
  if (!file.is_complete()) return corrupt("bytes follow the last record");
  return contents;
}

}  // namespace oncelog::tools
