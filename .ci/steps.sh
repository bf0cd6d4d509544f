# shellcheck shell=bash
# The steps of .ci/run, one function each. Sourced, not run.
#
# With `set -e` a step stops at its first failing command, unless it is called inside a condition.

CHECK_PACKAGES=(git python3 ccache shellcheck clang-22 clang-tidy-22 clang-format libclang-rt-22-dev)
BENCH_PACKAGES=(libbenchmark-dev librocksdb-dev libsqlite3-dev valgrind jq python3-matplotlib)

MAIN_REPORT=build/ctest-main.txt
NOTES=build/ci-notes.txt # repeated after the summary

# Points ccache and the linter to the cache, or turns both caches off if it cannot be written.
use_cache() {
  local folder
  folder=$(cache_folder)
  if [[ -n $folder ]] && mkdir -p "$folder"/{objects,lint} 2>/dev/null &&
    [[ -w $folder/objects && -w $folder/lint ]]; then
    folder=$(realpath "$folder")
    echo "objects and clean lint results are cached in $folder"
    export CCACHE_DIR=$folder/objects
    LINT_OPTIONS=(--cache "$folder/lint")
  else
    echo "running without a cache${folder:+, because $folder cannot be written}"
    export CCACHE_DISABLE=1
    LINT_OPTIONS=()
  fi
}

# run_tests PRESET [CTEST-ARGUMENT...]: prints the failures and the totals.
run_tests() {
  ctest --preset "$1" --no-label-summary -j $(($(nproc) + 1)) "${@:2}" |
    tee "build/$1/ctest.txt" | without_passed_tests
  check_skips "$1"
}

# check_skips PRESET: fails if its last test run skipped a test that .ci/accepted-skips lacks.
check_skips() {
  local unexpected
  unexpected=$(awk -v preset="$1" '
    NR == FNR { if ($1 == preset) accepted[$2]; next }
    /\((Skipped|Disabled)\)$/ && !($3 in accepted) { print $3 }
  ' .ci/accepted-skips "build/$1/ctest.txt")
  [[ -n $unexpected ]] || return 0
  printf 'skipped, but not listed in .ci/accepted-skips:\n%s\n' "$unexpected" >&2
  return 1
}

without_passed_tests() {
  grep -vE '^ +Start +[0-9]+: | Passed +[0-9.]+ sec$'
}

# build_release [TARGET...]: in the configuration of ./test, so that nothing is compiled twice.
build_release() {
  configure release -DONCELOG_BUILD_TESTS=ON
  build release "$@"
}

# conda_create PREFIX PACKAGE...: installs packages from conda-forge.
conda_create() {
  command -v micromamba >/dev/null || {
    echo "this step needs micromamba on PATH; conda-forge has it as the package micromamba" >&2
    return 1
  }
  micromamba create --quiet --yes --prefix "$PWD/$1" --override-channels -c conda-forge "${@:2}"
}

step_packages() {
  install_packages "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}" "${CHECK_PACKAGES[@]}" \
    "${BENCH_PACKAGES[@]}"
}

step_format() {
  project_git ls-files -z -- '*.h' '*.cc' '*.c' |
    xargs -0 -P "$(nproc)" -n 100 clang-format --dry-run --Werror
}

step_shell() {
  project_git grep -lzE '^(#!.*[/ ](ba)?sh$|# shellcheck shell=)' -- ':!*.md' ':!*.cc' |
    xargs -0 shellcheck --external-sources
}

# Debian has no actionlint, so this builds it.
step_workflows() {
  GOBIN=$PWD/build/actionlint CGO_ENABLED=0 go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
  build/actionlint/actionlint .github/workflows/*.yml
}

# ruff, mypy, gofmt and go vet.
step_client_lint() {
  tests/kafka/clients/run lint
  local bin=build/kafka/venv/bin
  "$bin/ruff" check --no-cache tests/previous
  "$bin/ruff" format --no-cache --diff tests/previous
  "$bin/mypy" --strict --cache-dir=/dev/null tests/previous
  "$bin/ruff" check --no-cache --config tests/previous/ruff.toml conanfile.py
  "$bin/ruff" format --no-cache --config tests/previous/ruff.toml --diff conanfile.py
  # Conan is not installed here, so its base class has no type.
  "$bin/mypy" --strict --ignore-missing-imports --allow-subclassing-any --cache-dir=/dev/null \
    conanfile.py
}

# The C examples and the bindings.
step_example_lint() {
  clang-tidy-22 --quiet --checks=-concurrency-mt-unsafe,-readability-identifier-naming \
    docs/examples/c/*.c -- -std=c99 -Itxn/include
  local root=$PWD
  cd "$root/tools/bindings/rust" || return
  cargo fmt --check
  rustfmt --check --edition 2024 "$root/bench/raft-engine/src/main.rs" examples/job_queue/src/main.rs
  # The linters need only the headers, not an installed library.
  export PKG_CONFIG=true
  cargo clippy --quiet --locked --offline --all-targets --target-dir "$root/build/cargo" -- -D warnings
  cd "$root/tools/bindings/go" || return
  diff /dev/null <(gofmt -l . 2>&1)
  CGO_CFLAGS="-I$root/txn/include" go vet ./...
}

step_checkstyle() {
  maven checkstyle:check
}

# The release build and its tests, with the optional Kafka clients. One of the tests installs the
# library and builds a program against it.
step_main() {
  install_clients
  ./test
  cp build/release/ctest.txt "$MAIN_REPORT"
  check_skips release
}

# The default seeds are fixed, and take about a minute.
step_previous() {
  if find_commit "$PREVIOUS_RELEASE"; then
    ./test previous
  else
    echo "previous: nothing was compared, because this clone lacks the commit $PREVIOUS_RELEASE" |
      tee -a "$NOTES"
  fi
}

# Fails if Maven cannot resolve Apache Kafka or a broker does not start.
step_kafka() {
  ./test kafka
}

step_bench() {
  configure release -DONCELOG_BUILD_TESTS=ON -DONCELOG_BUILD_BENCH=ON
  build release oncelog_program bench/all
  bench/smoke.sh build/release/bin
  bench/append_counts.sh build/release/bin
}

MINIO=$PWD/build/minio/bin/minio

install_minio() {
  install_packages curl
  [[ -x $MINIO ]] || conda_create build/minio 'minio-server>=2025'
}

# The S3 client and a tiered log against a real server.
# ./test ran the other S3 tests with the system's libcurl; this repeats all with the current one.
step_minio() {
  local bin=build/release/bin
  install_minio
  [[ -e build/libcurl/lib/libcurl.so.4 ]] || conda_create build/libcurl 'libcurl>=8.14'
  build_release oncelog_s3_tests
  tests/storage/s3/with_minio.sh "$MINIO" "$bin/oncelog_s3_tests" --gtest_filter='*/RealServer' \
    --gtest_brief=1 | tee build/minio.txt
  grep -q 'PASSED  ] [1-9]' build/minio.txt
  tests/storage/s3/with_minio.sh "$MINIO" env LD_LIBRARY_PATH="$PWD/build/libcurl/lib" \
    "$bin/oncelog_s3_tests" --gtest_brief=1
}

# The benchmark of the S3 client and a tiered log, at a tiny size.
step_minio_bench() {
  install_minio
  configure release -DONCELOG_BUILD_TESTS=ON -DONCELOG_BUILD_BENCH=ON
  build release oncelog_bench_tiered
  MIB=8 ROUNDS=2 bench/tiered_storage.sh build/release/bin/oncelog-bench-tiered "$MINIO"
}

# The I/O tests as in a container, whose seccomp filter refuses io_uring.
step_container() {
  build_release oncelog_without_io_uring oncelog_{io,scheduler}_tests
  build/release/bin/oncelog_without_io_uring ctest --preset release --no-label-summary \
    -j "$(nproc)" -L '^(io|scheduler)$' | without_passed_tests | grep -v Skipped
}

step_dist() {
  install_packages mandoc openssl
  ./package
  tests/install/packages.sh build/release/packages
}

# Doxygen's warnings are errors.
step_api_docs() {
  install_packages doxygen
  build_release api_docs
}

# torture_seeds FACTOR: fixed seeds, which make a step repeatable.
torture_seeds() {
  local program=build/release/bin/oncelog
  build_release oncelog_program
  "$program" torture sim --seeds "1..$((60 * $1))" --html build/torture-sim.html
  "$program" torture txn --seeds "1..$((12 * $1))"
  "$program" torture cluster --seeds "1..$((120 * $1))"
  "$program" torture kill --seeds "1..$((3 * $1))" --html build/torture-kill.html
  "$program" torture full --seeds "1..$((2 * $1))"
  "$program" torture disk --seeds "1..$1" --html build/torture-disk.html
}

# poisoned COMMAND...: glibc overwrites freed memory, so that a use of it is likely to crash. Its
# per-thread cache would bypass that.
poisoned() {
  MALLOC_PERTURB_=165 GLIBC_TUNABLES=glibc.malloc.tcache_count=0 "$@"
}

step_torture() {
  local program=build/release/bin/oncelog
  torture_seeds 1
  "$program" torture sim --workload producers --seeds 1..3000
  # These include the rare seeds in which `reopen` replaces the store during a small commit.
  poisoned "$program" torture txn --seeds 500000000..500000299
}

# The preset `lint` is only configured, for its compile commands.
lint() {
  configure lint
  build lint build.ninja
  python3 .ci/lint.py "${LINT_OPTIONS[@]}" "$@"
}

step_tidy() {
  local base=${ONCELOG_LINT_BASE:-$PREVIOUS_RELEASE}
  if find_commit "$base" || [[ -n ${ONCELOG_LINT_BASE:-} ]]; then
    lint --base "$base"
  else
    echo "this clone lacks the last release's commit, so every file is checked"
    lint
  fi
}

# asan_areas SLOW-TESTS AREA...: the other tests of these areas under ASan, unoptimised so that the
# build is short. This also compiles the library with clang's warnings, including its lock analysis.
asan_areas() {
  local area targets=()
  for area in "${@:2}"; do targets+=("oncelog_${area}_tests"); done
  configure asan-short
  build asan-short "${targets[@]}"
  local slow='^(MoveLog|ProducerTable|CrashState|Mutation|DamagedReplica|UnsyncedTail|ToyLog|Cost'
  slow+='|Cuts/LogCompactionCrash|JournalTorture|UnfinishedOperation|InterruptedDeletion'
  slow+='|RepeatedRecovery|CrashInRecovery)\.|^OffsetOverflow\.SurvivesTwo'
  slow+='|^(LogCompaction(Property|Faults|Cut)|Compaction(Pending|Trap)|FullDisk|Golden)|Scaling|Sweep'
  slow+='|WhereverItCrashes'
  run_tests asan-short -L "^($(shift && IFS='|' && echo "$*"))\$" -E "$slow|$1"
}

# The code that parses files and requests.
step_asan_short() {
  asan_areas '^$' format index recovery txn store remote s3 parser
}

# The code that hands buffers and callbacks between threads.
step_asan_threads() {
  local slow='(RandomJournal|ReplayCost|ReplayMemory|ManyBusyLogs)\.|In(Any|Every)CrashState'
  slow+='|NoCrashLeaves|AtEveryStep|AtAnyPoint|WaitsForARoll|AfterTheLastEpoch'
  slow+='|IoContract.*retried_faults|Faults/(FailedFrame|SmallJobFault)'
  asan_areas "$slow" clients coordinator c journal write_behind io shard embedding
}

# The steps of `.ci/run long` follow.

# Brokers with several network loops under ThreadSanitizer, in a cluster with faults. Reports go to
# files, because a killed broker has no exit status.
step_tsan_broker() {
  local out=$PWD/build/tsan status=0
  configure tsan
  build tsan oncelog_program
  rm -f "$out"/report.*
  ONCELOG=$out/bin/oncelog TSAN_OPTIONS="log_path=$out/report" \
    ./test kafka FaultsTest#severalLoopsAndFetchers || status=$?
  if compgen -G "$out/report.*"; then
    head -n 100 "$out"/report.*
    return 1
  fi
  return "$status"
}

# Shows that the checks of torture can find a fault.
step_self_test() {
  build_release oncelog_program oncelog_mutants
  build/release/bin/oncelog torture self-test --seeds 1..400
}

# Unity builds and precompiled headers hide missing includes. This compiles each public header and
# each source of the library and the program by itself.
step_headers() {
  configure clang
  build clang all_verify_interface_header_sets oncelog_program
}

step_tidy_all() {
  lint
}

step_analyzer() {
  lint --analyzer
}

# These kill real processes and mount real disks. Under a sanitizer they are slow and cover no
# more than their simulated counterparts.
REAL_TIME_TESTS='^(DiskRun|Kill|Power|UnderFire)\.'
# librdkafka, RocksDB and SQLite are not instrumented, which causes false reports.
FOREIGN_TESTS='^(RdKafka|StatusPage|BenchEndToEndBroker|BenchEndToEndBrokerTopic)\.|^BenchCommands\.Compare'

# sanitize PRESET EXCLUDED-AREAS EXCLUDED-TESTS: the tests of the library and of the program.
sanitize() {
  install_clients
  configure "$1"
  build "$1"
  run_tests "$1" -LE "^($2)\$" -E "$REAL_TIME_TESTS|$FOREIGN_TESTS|$3"
}

step_asan_all() {
  sanitize asan-all tidy '^$'
}

# Omits the long simulations. Each has one thread, and ThreadSanitizer slows it down 50 times.
step_tsan() {
  local simulated='tidy|sweep|clients_sweep|sim|cost|format|recovery|replication|groups|topics'
  simulated+='|scripts|torture|torture_cluster|torture_tiered|job_model'
  local suites='JournalTorture|RandomJournal|FailedFrame|MoveLog|LogCompactionCrash|ProducerTable'
  sanitize tsan "$simulated" "(^|/)($suites|LeaderChange|LogShortageSweep)\."
}

# The fallback for systems that refuse io_uring, as most containers do.
step_posix() {
  install_clients
  build_release
  ONCELOG_IO=posix run_tests release -L '^(io|txn|store|tools)$'
}

step_alerts() {
  install_packages prometheus kcat curl iproute2
  build_release oncelog_program
  tests/tools/alerts.sh build/release/bin/oncelog
}

step_main_long() {
  ./test long
  check_skips release
}

step_previous_long() {
  ./test previous --seeds 1..20000
}

step_kafka_long() {
  ./test kafka long
}

step_fuzz() {
  configure fuzz
  build fuzz
  local -a targets=(build/fuzz/bin/fuzz_*)
  [[ -x ${targets[0]} ]] || { echo "no fuzz targets were built" >&2; return 1; }
  export -f fuzz_one
  printf '%s\n' "${targets[@]##*/}" |
    xargs -P "$(nproc)" -I{} bash -c 'fuzz_one "$@"' fuzz {} "${ONCELOG_FUZZ_S:-60}"
}

# fuzz_one NAME SECONDS: says how many inputs it tried, or shows the end of its log and fails.
fuzz_one() {
  local name=$1 seconds=$2
  local log=build/fuzz/$name.log
  # What the run finds goes to a scratch corpus; the seeds in the tree are read only.
  local -a corpus=("build/fuzz/corpus/$name")
  mkdir -p "${corpus[0]}"
  if [[ -d fuzz/corpus/$name ]]; then corpus+=("fuzz/corpus/$name"); fi
  "build/fuzz/bin/$name" -max_total_time="$seconds" -rss_limit_mb=4096 -timeout=20 \
    -print_final_stats=1 -artifact_prefix="build/fuzz/$name-" "${corpus[@]}" >"$log" 2>&1 || {
    tail -n 60 "$log"
    return 1
  }
  echo "$name: $(sed -n 's/^stat::number_of_executed_units: *//p' "$log") inputs in $seconds s"
}

step_torture_all() {
  torture_seeds 5
}

# Each workload and each mode gets an equal share of the time, starts from a random seed, and prints
# it. A failure does not stop the others.
step_torture_long() {
  local runs=('sim --workload '{log,security,producers,store,corruption,tiered,mixed}
    txn cluster kill disk full)
  local share=$(((${ONCELOG_TORTURE_S:-1200} + ${#runs[@]} - 1) / ${#runs[@]}))
  local run arguments failures=()
  build_release oncelog_program
  for run in "${runs[@]}"; do
    read -ra arguments <<<"$run"
    case $run in
      full) arguments+=(--rounds "$share") ;;
      txn | cluster) arguments+=(--seconds "$share") ;;
      *) arguments+=(--seconds "$share" --html "build/torture-${run##* }.html") ;;
    esac
    echo "torture ${arguments[*]}"
    poisoned build/release/bin/oncelog torture "${arguments[@]}" || failures+=("$run")
  done
  [[ ${#failures[@]} -gt 0 ]] || return 0
  printf 'failed: torture %s\n' "${failures[@]}" >&2
  return 1
}

# The library and the program with conda-forge's newest GCC and libraries. Its snappy has a CMake
# package and no pkg-config file.
step_current_gcc() {
  if [[ ! -x build/conda/bin/g++ ]]; then
    conda_create build/conda gxx 'sysroot_linux-64>=2.34' liburing xxhash lz4-c zstd zlib isa-l \
      snappy fmt cli11 nlohmann_json librdkafka openssl pcre2 re2 libseccomp elfutils libcurl
  fi
  build/conda/bin/g++ --version | sed -n 1p
  use_toolchain
  # Always through the preset, whose environment hides the system's pkg-config files.
  cmake --preset current-gcc --log-level=WARNING
  build current-gcc oncelog_program
  build/current-gcc/bin/oncelog demo
  build/current-gcc/bin/oncelog torture sim --seeds 1..2
}

ARM64_PACKAGES=(liburing{2,-dev} libxxhash{0,-dev} liblz4-{1,dev} libzstd{1,-dev} zlib1g{,-dev}
  libsnappy{1v5,-dev} libisal{2,-dev} libgtest-dev libgmock-dev nlohmann-json3-dev
  libcurl4-openssl-dev)

# Unpacks Debian's arm64 libraries into build/arm64/root. apt gets its own package lists, so the
# system does not gain an architecture.
unpack_arm64_libraries() {
  local work=$PWD/build/arm64 package
  local -a apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64
    -o "Dir::State::lists=$work/lists" -o "Dir::Cache=$work" -o Dir::State::status=/dev/null)
  rm -rf "$work"
  mkdir -p "$work/lists/partial"
  "${apt[@]}" update || echo "apt-get update failed; trying with the lists that it fetched" >&2
  (cd "$work" && "${apt[@]}" download "${ARM64_PACKAGES[@]}")
  for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/unpacked"; done
  # Snappy's CMake package and zlib's link use absolute paths.
  rm -r "$work/unpacked/usr/lib/aarch64-linux-gnu/cmake/Snappy"
  ln -sfr "$work/unpacked"/{lib/aarch64-linux-gnu/libz.so.1,usr/lib/aarch64-linux-gnu/libz.so}
  mv "$work/unpacked" "$work/root"
}

step_aarch64() {
  install_packages g++-aarch64-linux-gnu qemu-user
  [[ -d build/arm64/root ]] || unpack_arm64_libraries
  configure aarch64
  build aarch64 oncelog_format_tests oncelog_sim_tests
  ctest --test-dir build/aarch64 -L '^(format|sim)$' -j "$(nproc)" --no-tests=error \
    --output-on-failure | tee build/aarch64/ctest.txt | without_passed_tests
  check_skips aarch64
}

step_fetch_content() {
  tests/install/fetch_content/check.sh
}

step_cargo_git() {
  install_packages make
  tests/install/cargo_git.sh
}

step_conan() {
  install_packages make
  [[ -x build/conan/bin/pip ]] || python3 -m venv --clear build/conan
  build/conan/bin/pip install --quiet --disable-pip-version-check conan==2.36.0
  PATH=$PWD/build/conan/bin:$PATH tests/install/conan.sh "${CMAKE_BUILD_PARALLEL_LEVEL:-$(build_jobs /)}"
}

# Builds the packages with Debian's own programs alone, and installs them on fresh systems.
step_debian() {
  local -a as_root=()
  [[ $EUID -eq 0 ]] || as_root=(sudo)
  install_packages debootstrap
  install_minio
  # Not under build/, where root's files would stop an ordinary user from reading or removing it.
  local work release status=0
  work=$(mktemp -d -p /var/tmp oncelog-debian.XXXXXX)
  project_git checkout-index --all --prefix="$work/source/"
  env -u CXX PATH=/usr/sbin:/usr/bin:/sbin:/bin "$work/source/package"
  # Packages install on the release that built them, and on later ones.
  for release in $({ sed -n 's/^VERSION_CODENAME=//p' /etc/os-release && echo trixie; } | uniq); do
    "${as_root[@]}" tests/install/debian.sh "$work/source/build/release/packages" \
      "$work/$release" "$release" "$MINIO" || status=$?
  done
  "${as_root[@]}" rm -rf --one-file-system "$work"
  return "$status"
}

step_c_latency() {
  configure release -DONCELOG_BUILD_TESTS=ON -DONCELOG_BUILD_BENCH=ON
  build release oncelog_bench_c_api
  build/release/bin/oncelog-bench-c-api build
}
