#!/usr/bin/env bash
# Checks the output of ./package without installing it: packages.sh PACKAGE_FOLDER
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$1"

# expect_none DESCRIPTION GREP-ARGUMENT...: fails if a line of standard input matches.
expect_none() {
  if grep "${@:2}"; then
    echo "FAILED  $1"
    exit 1
  fi
}

sha256sum --check --quiet ./*.sha256
dpkg-deb --field oncelog_*.deb Recommends | grep 'libcurl4.*librdkafka1'
dpkg-deb --field oncelog_*.deb Depends |
  expect_none "an optional library is required" -E 'curl|rdkafka|rocksdb|sqlite|-dev'
dpkg-deb --field oncelog_*.deb Depends |
  expect_none "a dependency differs between Debian 12 and 13" -E 'libfmt|libre2|libabsl|libfuse'
dpkg-deb --field oncelog_*.deb Depends |
  expect_none "the program needs the compiler's libstdc++, which Debian may lack" -F 'libstdc++'
dpkg-deb --field liboncelog-c1_*.deb Depends |
  expect_none "the runtime package needs a development package" -e -dev
dpkg-deb --field oncelog_*.deb Depends | grep -o libssl3
for package in liboncelog-*.deb; do dpkg-deb --field "$package" Depends; done |
  expect_none "a library package needs OpenSSL or libcurl" -E 'libssl|libcurl'
dpkg-deb --field liboncelog-dev_*.deb Depends | grep -o 'liboncelog-c1 (= '
dpkg-deb --contents liboncelog-c1_*.deb | grep -o 'liboncelog_c\.so\.1 -> '
dpkg-deb --info liboncelog-c1_*.deb shlibs | grep '^liboncelog_c 1 liboncelog-c1 '
for package in ./*.deb; do dpkg-deb --fsys-tarfile "$package" | tar -t; done | sort | uniq -d |
  expect_none "a file is in two packages" -v '/$'

# The packages work together.
for package in ./*.deb; do dpkg-deb --extract "$package" "$scratch/packages"; done
"$here/examples.sh" "$scratch/packages/usr" c_static
"$here/guides.sh" "$scratch/packages/usr" broker latency_briefly rust rust_shared go go_shared rust_queue go_queue

grep -rHoP --include='*.md' '\]\(\K[\w./-]+\.md' "$scratch/packages/usr/share/doc/liboncelog-dev" |
  while IFS=: read -r page link; do [[ -e ${page%/*}/$link ]] || echo "$page: $link"; done |
  expect_none "the installed manual has a dead link" .

tar -xzf oncelog-*.tar.gz -C "$scratch" --strip-components=1
readelf --dynamic "$scratch"/bin/* "$scratch"/libexec/oncelog/* | grep -E 'NEEDED|PATH' |
  expect_none "the tarball needs more than glibc" -vE '\[(lib[cm]\.so|libgcc_s|ld-linux)'
readelf --wide --dyn-syms --version-info "$scratch"/bin/* "$scratch"/libexec/oncelog/* |
  expect_none "the tarball needs more than glibc 2.34 and the libgcc of GCC 11" \
    -E 'GLIBC_(2\.(3[5-9]|[4-9][0-9])|ABI)|GCC_(1[2-9]|[2-9][0-9])'
gunzip "$scratch"/share/man/man1/*
# The pages have no date, so that builds are reproducible.
{ mandoc -T lint -W warning "$scratch"/share/man/man1/* 2>&1 || true; } |
  expect_none "a man page is malformed" -v 'missing date'
"$here/manual.sh" "$scratch"
"$here/program.sh" "$scratch"
"$here/tls.sh" "$scratch"
# The tarball has its own CRC-32C code, and Apache Kafka wrote these files.
"$scratch/bin/oncelog" verify --deep "$here/../golden/data/broker/data" >/dev/null
