# shellcheck shell=bash disable=SC2034  # the package lists are for the scripts that source this
# Shared by ./demo, ./run, ./test, ./package and .ci/run: packages and the release build. Sourced.

# Only .ci/run installs ccache, because a first build takes longer with it.
DEMO_PACKAGES=(cmake ninja-build g++ pkg-config
  liburing-dev libxxhash-dev liblz4-dev libzstd-dev zlib1g-dev libsnappy-dev libisal-dev
  libfmt-dev libcli11-dev nlohmann-json3-dev librdkafka-dev)
# The library with its S3 client, and the commands that every build has.
BASE_PACKAGES=("${DEMO_PACKAGES[@]}" libcurl4-openssl-dev)
BUILD_PACKAGES=("${BASE_PACKAGES[@]}"
  libfuse3-dev libssl-dev libpcre2-dev libre2-dev libseccomp-dev libdw-dev)
# The mkfs tools are for torture on real file systems; what lacks them skips it.
TEST_PACKAGES=(libgtest-dev libgmock-dev mold e2fsprogs xfsprogs btrfs-progs sqlite3 libsqlite3-dev)
# For ./package: CPack's tools, the headers of the peers in `bench compare`, and libbz2 for the
# static libdw.
PACKAGING_PACKAGES=(dpkg-dev file libbz2-dev librocksdb-dev libsqlite3-dev)

# Real clients for the broker's tests, and a browser for its pages; what lacks them skips these.
CLIENT_PACKAGES=(kcat python3-kafka chromium)
KAFKAJS=kafkajs@2.2.4

# For ./test kafka, in addition to a JDK and Maven.
KAFKA_TEST_PACKAGES=(librdkafka-dev kcat openssl time)

# install_clients: all of them; kafkajs goes to build/kafkajs.
install_clients() {
  install_packages "${CLIENT_PACKAGES[@]}"
  [[ -d build/kafkajs/node_modules/kafkajs ]] ||
    npm install --prefix build/kafkajs --no-audit --no-fund --loglevel=error "$KAFKAJS" ||
    echo "npm could not install $KAFKAJS: its tests are skipped" >&2
}

APT_LOCK_WAIT_S=1800

# run_apt LOG COMMAND...: repeats the command while another process holds one of apt's locks.
# DPkg::Lock::Timeout would cover neither `apt-get update` nor the lock on the download cache.
run_apt() {
  local log=$1 give_up=$((SECONDS + APT_LOCK_WAIT_S)) announced=
  until "${@:2}" </dev/null >"$log" 2>&1; do
    grep -qE 'Could not get lock|locked by another process' "$log" || return 1
    [[ $SECONDS -lt $give_up ]] || return 1
    [[ -n $announced ]] || echo "apt is locked by another process; waiting up to $APT_LOCK_WAIT_S s"
    announced=yes
    sleep 2
  done
}

# install_packages NAME...: asks apt for those that are not installed; says nothing when none is.
install_packages() {
  local -a missing=()
  local name
  if ! command -v dpkg-query >/dev/null; then
    echo "not a Debian system: assuming that these are installed: $*" >&2
    return 0
  fi
  local installed
  installed=$'\n'$(dpkg-query -W -f '${db:Status-Abbrev}${Package}\n' 2>/dev/null | sed -n 's/^ii *//p')$'\n'
  for name in "$@"; do
    [[ $installed == *$'\n'"$name"$'\n'* ]] || missing+=("$name")
  done
  [[ ${#missing[@]} -gt 0 ]] || return 0

  local -a apt=(env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -o Dpkg::Use-Pty=0 -q)
  if [[ $EUID -ne 0 ]]; then
    command -v sudo >/dev/null || {
      echo "missing packages, and neither root nor sudo to install them: ${missing[*]}" >&2
      return 1
    }
    apt=(sudo "${apt[@]}")
  fi
  echo "installing with apt-get: ${missing[*]}"
  local log
  log=$(mktemp)
  # A stale package list is enough when the mirror cannot be reached but has the packages cached.
  run_apt "$log" "${apt[@]}" update ||
    echo "apt-get update failed; trying with the present lists" >&2
  if ! run_apt "$log" "${apt[@]}" install -y --no-install-recommends "${missing[@]}"; then
    tail -n 30 "$log" >&2
    rm -f "$log"
    echo "apt-get could not install: ${missing[*]}" >&2
    return 1
  fi
  rm -f "$log"
}

# is_at_least MINIMUM VERSION
is_at_least() {
  printf '%s\n' "$@" | sort -V -C
}

# The build needs GCC 16 and CMake 4.4, and Debian 12 and 13 have neither. On a system that lacks
# them, this takes Debian's clang 22 and CMake's own package from PyPI.
use_toolchain() {
  if [[ -z ${CXX:-} ]] && ! is_at_least 16 "$(c++ -dumpversion)"; then
    install_packages clang-22
    export CXX=clang++-22
  fi
  if ! is_at_least 4.4 "$(cmake --version | sed -n '1s/.* //p')"; then
    if [[ ! -x build/cmake/cmake/data/bin/cmake ]]; then
      install_packages python3-pip ca-certificates
      python3 -m pip install --quiet --root-user-action=ignore --target build/cmake 'cmake==4.4.*'
    fi
    export PATH=$PWD/build/cmake/cmake/data/bin:$PATH
  fi
}

# cache_holds BUILD -DNAME=VALUE...: whether all of these are what BUILD was configured with last.
cache_holds() {
  local argument
  [[ -f $1/CMakeCache.txt ]] || return 1
  for argument in "${@:2}"; do
    grep -qxF -- "${argument#-D}" <(sed 's/:[A-Z]*=/=/' "$1/CMakeCache.txt") || return 1
  done
}

# configure PRESET [-DNAME=VALUE...]: configures build/PRESET unless it was done with the same
# arguments, here and not undone by hand. Later changes of the CMake files are noticed by the build
# itself. In the release build, warnings are errors once ONCELOG_WERROR=ON was in the environment;
# the build remembers that, so that all scripts keep sharing its objects.
configure() {
  use_toolchain
  if [[ -n ${ONCELOG_WERROR:-} ]]; then set -- "$@" "-DONCELOG_WERROR=$ONCELOG_WERROR"; fi
  local preset=$1 build=build/$1 stamp=build/$1/.configured
  local wanted="$PWD $*"
  # An optional library that was missing is looked for again once packages have come.
  if [[ -f $build/build.ninja && -f $stamp && $(<"$stamp") == "$wanted" &&
    ! /var/lib/dpkg/status -nt $stamp ]] && cache_holds "$build" "${@:2}"; then
    return 0
  fi
  local -a fresh=()
  # A build folder made elsewhere (a copied checkout) cannot be reused.
  if [[ -f $build/CMakeCache.txt ]] &&
    ! grep -qxF "CMAKE_HOME_DIRECTORY:INTERNAL=$PWD" "$build/CMakeCache.txt"; then
    fresh=(--fresh)
  fi
  mkdir -p "$build"
  rm -f "$stamp"
  echo "configuring $build"
  if ! cmake --preset "$preset" "${fresh[@]}" "${@:2}" >"$build/configure.log" 2>&1; then
    cat "$build/configure.log" >&2
    return 1
  fi
  printf '%s\n' "$wanted" >"$stamp"
}

# The optional parts of the program, as in the options ONCELOG_WITH_*. The last two need the first.
PROGRAM_PARTS=(BROKER TORTURE BENCH)

# program_for [COMMAND [ARGUMENT...]]: the program that ./run builds and starts for the command.
program_for() {
  case "${1:-} ${2:-}" in
    'torture run' | 'bench mixed') echo "oncelog-$1-$2" ;;
    *) echo oncelog ;;
  esac
}

# parts_for [COMMAND [ARGUMENT...]]: the parts that the command needs. The demo of a plain ./run, and
# options such as --help, get the whole program.
parts_for() {
  case ${1:--} in
    serve | scram-user) echo BROKER ;;
    torture) if [[ ${2:-} == run ]]; then echo CRASH_TESTER; else printf '%s\n' BROKER TORTURE; fi ;;
    bench) [[ ${2:-} == mixed ]] || printf '%s\n' BROKER BENCH ;;
    -* | write-manual) printf '%s\n' "${PROGRAM_PARTS[@]}" ;;
  esac
}

# omitted_parts [PART...]: the options that turn off each part that is neither listed nor already
# part of the release build.
omitted_parts() {
  local part
  for part in "${PROGRAM_PARTS[@]}"; do
    [[ " $* " == *" $part "* ]] ||
      cache_holds build/release -DONCELOG_WITH_BROKER=ON "-DONCELOG_WITH_$part=ON" ||
      echo "-DONCELOG_WITH_$part=OFF"
  done
}

# configure_for_program [PART...]: adds these parts to the release build, and turns none off. The
# program needs none of the test packages. A working configuration left by ./test is kept only so
# that the tests are not rebuilt afterwards.
configure_for_program() {
  local -a switches
  mapfile -t switches < <(omitted_parts "$@")
  # Unlike the program's parts, this one is off by default, and stays on in CMake's cache.
  if [[ " $* " == *" CRASH_TESTER "* ]]; then switches+=(-DONCELOG_WITH_CRASH_TESTER=ON); fi
  if ! cache_holds build/release -DONCELOG_BUILD_TESTS=ON ||
    ! configure release -DONCELOG_BUILD_TESTS=ON "${switches[@]}" 2>/dev/null; then
    configure release -DONCELOG_BUILD_TESTS=OFF -DONCELOG_BUILD_BENCH=OFF "${switches[@]}"
  fi
}

# test_selection short|long [CTEST-ARGUMENT...]: prints these arguments, restricted to the short or
# the long tests, each followed by a NUL. ctest runs a test that matches every -L, but excludes one
# only if it matches every -LE. So the label `long` has to join each -LE of the caller.
test_selection() {
  local length=$1 excludes_long=
  shift
  while [[ $# -gt 0 ]]; do
    if [[ $length == short && $1 =~ ^(-LE|--label-exclude)= ]]; then
      set -- -LE "${1#*=}" "${@:2}"
    fi
    if [[ $length == short && $1 =~ ^(-LE|--label-exclude)$ && $# -gt 1 ]]; then
      printf '%s\0' -LE "^long\$|$2"
      excludes_long=yes
      shift
    else
      printf '%s\0' "$1"
    fi
    shift
  done
  if [[ $length == long ]]; then
    printf '%s\0' -L '^long$'
  elif [[ -z $excludes_long ]]; then
    printf '%s\0' -LE '^long$'
  fi
}

# memory_limits [ROOT]: the machine's memory, and the limits of this process's control group and of
# its ancestors, in bytes. A container may see its own group as the top one.
memory_limits() {
  local root=${1:-} controllers group
  echo $(($(awk '/^MemTotal:/ { print $2 }' "$root/proc/meminfo") * 1024))
  [[ -r $root/proc/self/cgroup ]] || return 0
  while IFS=: read -r _ controllers group; do
    [[ -z $controllers || $controllers == memory ]] || continue
    group+=/
    while [[ $group == */* ]]; do
      group=${group%/*}
      grep -hsxE '[0-9]+' "$root/sys/fs/cgroup/$controllers$group"/memory.{max,high,limit_in_bytes} || true
    done
  done <"$root/proc/self/cgroup"
}

# build_jobs [ROOT]: one per CPU, and at most one per 2 GB of memory, which a group of sources can take.
build_jobs() {
  local jobs cpus
  jobs=$(($(memory_limits "${1:-}" | sort -n | sed -n 1p) / 1945600000))
  cpus=$(nproc)
  echo $((jobs < 1 ? 1 : jobs > cpus ? cpus : jobs))
}

# build PRESET [TARGET...]: builds, and prints a line for each finished step.
build() {
  local build=build/$1
  local -a command=(cmake --build "$build" -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(build_jobs /)}")
  if [[ $# -gt 1 ]]; then command+=(--target "${@:2}"); fi
  if [[ -t 1 ]]; then
    "${command[@]}"
  else
    echo "building $build"
    # Progress goes to standard error, so that it stays out of a redirected `./run COMMAND`.
    NINJA_STATUS='[%f/%t, %es] ' "${command[@]}" -- -k 0 | sed -u '/^ninja: no work to do\.$/d' >&2
  fi
}

# maven ARGUMENT...: runs Maven on tests/kafka. The project file refuses versions that are too old.
maven() {
  if ! command -v mvn >/dev/null; then
    echo "this needs JDK 25 and Maven 3.10, but there is no mvn on PATH" >&2
    return 1
  fi
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" \
    mvn --batch-mode --no-transfer-progress --file tests/kafka/pom.xml "$@"
}

# exec_kafka_java ARGUMENT...: replaces the shell by a JVM that has Kafka and tests/kafka on its
# class path. Builds the program unless ONCELOG names one.
exec_kafka_java() {
  local out=$PWD/build/kafka
  [[ -n ${ONCELOG:-} ]] || ./run --version >&2
  ONCELOG=$(realpath -e "${ONCELOG:-build/release/bin/oncelog}")
  export ONCELOG
  maven --quiet test-compile dependency:build-classpath "-Dmdep.outputFile=$out/bench.classpath"
  exec java --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -cp "$(<"$out/bench.classpath"):$out/test-classes" "$@"
}
