# TLS with OpenSSL: key and trust stores, encrypted streams, and the principals of certificates.
target_sources(oncelog_broker PRIVATE
  certificate.cc
  client_hello_limit.cc
  distinguished_name.cc
  java_pattern.cc
  openssl.cc
  pem.cc
  pkcs12.cc
  principal_mapper.cc
  stores.cc
  tls_context.cc
  tls_errors.cc
  tls_reloader.cc
  tls_stream.cc
  tls_versions.cc
  unicode.cc)
