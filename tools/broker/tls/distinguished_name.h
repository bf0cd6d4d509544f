// X.500 names as Kafka's principals and ACLs spell them.
#pragma once

#include <string>

#include <openssl/types.h>

namespace oncelog::tools::broker {

/// The result of Java's X500Principal.getName(). OpenSSL's own RFC 2253 form differs from it in
/// keywords, escapes and the order within a multi-valued part.
///
/// TeletexString and BMPString values are decoded as Java 25 does. Java 17 reads them as UTF-8,
/// which gives different subjects the same name.
std::string java_name_of(const X509_NAME* name);

}  // namespace oncelog::tools::broker
