#!/usr/bin/env bash
# Follows the guide for Conan in an empty Conan home, and runs programs that link each library of the
# package: conan.sh BUILD_JOBS
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
repository=$(readlink -f "$here/../..")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
export CONAN_HOME=$scratch/conan
conan remote remove '*'
echo "tools.build:jobs=$1" >"$CONAN_HOME/global.conf"

cp -r "$here/consumer" project
cd project
cat >>CMakeLists.txt <<END
enable_language(C)
add_executable(c_consumer "$repository/docs/examples/c/recovery.c")
target_link_libraries(c_consumer PRIVATE oncelog::c)
set_target_properties(c_consumer PROPERTIES COMPILE_OPTIONS "")  # those above are for C++
END
sed -n '/^## Conan/,/^```$/p' "$repository/docs/guides/installing.md" |
  sed "1,/^\`\`\`sh/d; \$d; s|/path/to/oncelog|$repository|" >guide
bash -e guide

# An installed library must not stand in for the package.
grep "^oncelog_DIR:PATH=$CONAN_HOME/" build/CMakeCache.txt
build/consumer data
build/simulated
build/bucket
build/c_consumer c-data

conan install --requires 'oncelog/[*]' -s compiler.cppstd=20 -g PkgConfigDeps --output-folder pkg -vwarning
read -ra flags < <(pkg-config --cflags --libs pkg/oncelog.pc)
c++ -std=c++20 consumer.cc "${flags[@]}" -o pkg/consumer
pkg/consumer pkg/data

# A profile with an older standard is refused before anything is built.
if conan create "$repository" -s compiler.cppstd=17 >refusal 2>&1; then
  echo "FAILED  the recipe accepted C++17"
  exit 1
fi
grep 'lower than the required C++ standard (20)' refusal
