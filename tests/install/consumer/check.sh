#!/usr/bin/env bash
# Installs a build into a scratch prefix and builds tests/install/consumer against it, first as a CMake
# package, then with pkg-config: check.sh BUILD_FOLDER
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
build=$(readlink -f "$1")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# The simulator is a component of its own: without it the package says that it is missing.
cmake --install "$build" --component dev --prefix "$scratch/library" >"$scratch/install.log"
if cmake -S "$here" -B "$scratch/without" -G Ninja -DCMAKE_PREFIX_PATH="$scratch/library" \
  >"$scratch/without.log" 2>&1; then
  echo "component sim was found though it is not installed"
  exit 1
fi
grep -q "component sim is not installed" "$scratch/without.log"
for component in s3 sim; do
  cmake --install "$build" --component "$component" --prefix "$scratch/library" >>"$scratch/install.log"
done
diff <(cd "$here/../../.." && find storage recovery txn -path '*/include/oncelog/*.h' -printf '%f\n' | sort) \
  <(find "$scratch/library/include/oncelog" -type f -printf '%f\n' | sort)

# Only the program links OpenSSL. The S3 client loads libcrypto at run time.
if grep -rlE '<openssl/|OpenSSL|libssl|libcrypto\.(a|so$)|-l(ssl|crypto)' -I "$scratch/library"/{include,lib*} ||
  grep -rE '^(Requires|Libs).*(openssl|crypto)' --include='*.pc' "$scratch/library" ||
  find "$scratch/library" -name 'liboncelog*.a' -exec nm --undefined-only {} + | grep -E ' (SSL|EVP|X509|RAND)_'; then
  echo "the library depends on OpenSSL"
  exit 1
fi

# A package that still pointed at where it was built or installed would pass by accident.
mv "$scratch/library" "$scratch/prefix"

cmake -S "$here" -B "$scratch/cmake" -G Ninja -DCMAKE_PREFIX_PATH="$scratch/prefix" \
  -DCMAKE_DISABLE_FIND_PACKAGE_OpenSSL=ON --no-warn-unused-cli \
  >"$scratch/configure.log" || { cat "$scratch/configure.log"; exit 1; }
cmake --build "$scratch/cmake" -- --quiet
"$scratch/cmake/consumer" "$scratch/data"
"$scratch/cmake/simulated"
"$scratch/cmake/bucket"
if readelf --dynamic "$scratch/cmake/bucket" "$scratch"/prefix/lib*/liboncelog_c.so |
  grep -E 'lib(curl|ssl|crypto)'; then
  echo "libcurl or OpenSSL is linked, not loaded at run time"
  exit 1
fi

export PKG_CONFIG_PATH=
PKG_CONFIG_PATH=$(dirname "$(find "$scratch/prefix" -name oncelog.pc)")
# shellcheck disable=SC2046  # the flags are words
g++ -std=c++20 -fno-exceptions -fno-rtti -c "$here/consumer.cc" -o "$scratch/consumer.o" \
  $(pkg-config --cflags oncelog)
for static in "" --static; do
  # shellcheck disable=SC2046,SC2086
  g++ "$scratch/consumer.o" -o "$scratch/consumer" $(pkg-config --libs $static oncelog)
  "$scratch/consumer" "$scratch/data"
done
# shellcheck disable=SC2046
g++ -std=c++20 "$here/bucket.cc" -o "$scratch/bucket" $(pkg-config --cflags --libs oncelog-s3)
"$scratch/bucket"
