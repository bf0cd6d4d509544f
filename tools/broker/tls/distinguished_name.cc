// RFC 2253 with Java's keywords and escapes.
#include "tools/broker/tls/distinguished_name.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include <openssl/objects.h>
#include <openssl/x509.h>

#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

const char* keyword_of(const ASN1_OBJECT* type) {
  switch (OBJ_obj2nid(type)) {
    case NID_commonName:
      return "CN";
    case NID_countryName:
      return "C";
    case NID_localityName:
      return "L";
    case NID_stateOrProvinceName:
      return "ST";
    case NID_organizationName:
      return "O";
    case NID_organizationalUnitName:
      return "OU";
    case NID_streetAddress:
      return "STREET";
    case NID_domainComponent:
      return "DC";
    case NID_userId:
      return "UID";
    default:
      return nullptr;
  }
}

std::string dotted_form_of(const ASN1_OBJECT* type) {
  const int length = std::max(OBJ_obj2txt(nullptr, 0, type, 1), 0);
  std::string dotted(static_cast<std::size_t>(length), '\0');
  OBJ_obj2txt(dotted.data(), length + 1, type, 1);
  return dotted;
}

/// Unset for the types that Java prints in hexadecimal.
std::optional<std::string> string_value_of(const ASN1_STRING* value) {
  const int type = ASN1_STRING_type(value);
  if (type != V_ASN1_UTF8STRING && type != V_ASN1_PRINTABLESTRING && type != V_ASN1_IA5STRING &&
      type != V_ASN1_T61STRING && type != V_ASN1_BMPSTRING) {
    return std::nullopt;
  }
  unsigned char* utf8 = nullptr;
  const int length = ASN1_STRING_to_UTF8(&utf8, value);
  if (length < 0) return std::nullopt;
  std::string result(utf8, utf8 + length);
  OPENSSL_free(utf8);
  return result;
}

std::string hexadecimal_value_of(const ASN1_STRING* value) {
  unsigned char* der = nullptr;
  const int length = i2d_ASN1_PRINTABLE(value, &der);
  std::string result = "#";
  for (int i = 0; i < length; ++i)
    result += text("{:02x}", der[i]);
  OPENSSL_free(der);
  return result;
}

std::string escape_name_value(std::string_view value) {
  constexpr std::string_view kSpecial = ",=+<>#;\"\\";
  constexpr std::string_view kBlank = " \r";
  const std::size_t first = value.find_first_not_of(kBlank);
  const std::size_t last = value.find_last_not_of(kBlank);
  std::string escaped;
  for (std::size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      escaped += "\\00";
      continue;
    }
    if (i < first || i > last || kSpecial.contains(value[i])) escaped += '\\';
    escaped += value[i];
  }
  return escaped;
}

std::string format_name_entry(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  const char* const keyword = keyword_of(type);
  if (keyword == nullptr) return dotted_form_of(type) + '=' + hexadecimal_value_of(value);
  const std::optional<std::string> string = string_value_of(value);
  return text("{}={}", keyword, string ? escape_name_value(*string) : hexadecimal_value_of(value));
}

}  // namespace

std::string java_name_of(const X509_NAME* name) {
  std::vector<std::string> parts;
  int previous_part = -1;
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    const int part = X509_NAME_ENTRY_set(entry);
    if (parts.empty() || part != previous_part) {
      parts.push_back(format_name_entry(entry));
    } else {
      parts.back() += '+' + format_name_entry(entry);
    }
    previous_part = part;
  }
  std::string joined;
  for (; !parts.empty(); parts.pop_back())
    joined += (joined.empty() ? "" : ",") + parts.back();
  return joined;
}

}  // namespace oncelog::tools::broker
