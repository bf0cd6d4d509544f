#!/usr/bin/env bash
# What happens on a system that is too old or too small: requirements.sh BUILD_FOLDER CHECK
set -euo pipefail
source_dir=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/../..")
build_dir=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# expect_refusal REGEX COMMAND...
expect_refusal() {
  if "${@:2}" >output 2>&1 || ! tr -s ' \n' ' ' <output | grep -E "$1" >/dev/null; then
    cat output
    echo "FAILED  expected an error that matches: $1"
    exit 1
  fi
}

configure_source() {
  cmake -S "$source_dir" -B build -G Ninja -DONCELOG_BUILD_TESTS=OFF "$@"
}

check_old_compiler() {
  CXX=g++ CXXFLAGS='-U__GNUC__ -D__GNUC__=15' \
    expect_refusal 'needs g\+\+ 16.* is version 15\..*CXX' configure_source
}

check_old_libraries() {
  mkdir -p old/include/librdkafka old/lib/pkgconfig
  touch old/include/liburing.h
  printf 'Name: liburing\nDescription: old\nVersion: 2.1\n' >old/lib/pkgconfig/liburing.pc
  echo '#define RD_KAFKA_VERSION  0x010802ff' >old/include/librdkafka/rdkafka.h
  expect_refusal 'liburing>=2.3 \(.*old/include/liburing.h is older' \
    configure_source "-DCMAKE_PREFIX_PATH=$scratch/old"
  rm old/include/liburing.h old/lib/pkgconfig/liburing.pc
  expect_refusal 'needs librdkafka 2.0 or later, but found 1.8' configure_source
}

check_old_libcurl() {
  cc -shared -fPIC -x c -o libcurl.so.4 - <<'END'
static struct { int age; const char* version; unsigned number; } info = {0, "7.76.1", 0x074c01};
void* curl_version_info(int age) { return &info; }
END
  export LD_LIBRARY_PATH=$scratch AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=secret
  expect_refusal 'needs libcurl 7.88 or later.*found 7.76.1' \
    "$build_dir/bin/oncelog" remote list --url s3://logs/a --endpoint http://127.0.0.1:1
  echo record | "$build_dir/bin/oncelog" produce data/t-0
}

check_unusable_libcrypto() {
  export AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=secret
  printf '%s\n' 'openssl_conf = init' '[init]' 'providers = providers' '[providers]' 'null = null' \
    '[null]' 'activate = 1' >no-hashes.cnf
  OPENSSL_CONF=$scratch/no-hashes.cnf expect_refusal 'libcrypto cannot compute SHA256' \
    "$build_dir/bin/oncelog" remote list --url s3://logs/a --endpoint http://127.0.0.1:1
}

check_memory_limit() {
  # shellcheck source=.ci/setup.sh
  source "$source_dir/.ci/setup.sh"
  export OMP_NUM_THREADS=64 # for nproc
  mkdir -p proc/self sys/fs/cgroup/{pod/job,memory}
  echo "MemTotal: $((32 << 20)) kB" >proc/meminfo
  echo 0::/pod/job >proc/self/cgroup
  echo max >sys/fs/cgroup/pod/job/memory.max
  diff <(build_jobs .) <(echo 17)
  echo $((6 << 30)) >sys/fs/cgroup/pod/memory.max
  diff <(build_jobs .) <(echo 3)
  echo 4:memory:/docker/hidden >proc/self/cgroup
  echo $((1 << 30)) >sys/fs/cgroup/memory/memory.limit_in_bytes
  diff <(build_jobs .) <(echo 1)
}

"check_$2"
