#!/usr/bin/env bash
# Follows installed guides outside the checkout, and runs the bindings' tests in the resulting
# projects: guides.sh PREFIX GUIDE...
# The guides are the functions below. rust_shared and go_shared must follow rust and go.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
prefix=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# shellcheck source=tests/install/use_prefix.sh
source "$here/use_prefix.sh"
export PATH=$prefix/bin:$PATH CARGO_NET_OFFLINE=true CARGO_TERM_QUIET=true GOPROXY=off
unset CARGO_TARGET_DIR
bindings=$prefix/share/oncelog
# Go caches the output of pkg-config unless the flags change.
export CGO_CPPFLAGS=-I$prefix/include

# commands PAGE [SECTION [NUMBER]]: prints its `sh` blocks, or one of the section's.
commands() {
  awk -v wanted="${2:-}" -v number="${3:-0}" '
    /^## / { section = substr($0, 4); block = 0 }
    /^```/ { inside = $0 == "```sh"; block += inside; next }
    inside && (wanted == "" || wanted == section) && (number == 0 || number == block)
  ' "$prefix/share/doc/liboncelog-dev/$1" | sed "s|/usr/share|$prefix/share|g"
}

follow() {
  timeout 1200 bash -eo pipefail -c "$(cat)"
}

# The error codes of the C API, as in DISKFULL=2.
error_codes() {
  sed -n 's/^ *ONCELOG_ERR_\([^,]*\),.*/\1/p' "$prefix/include/oncelog/c/error.h" | tr -d '_ '
}

# The settings that the crate's reference lists, in order.
documented_settings() {
  grep -oP '^\| \x60\K[a-z.]+' "$bindings/rust/src/settings.md"
}

# Without the session on a fixed port; single_broker/check.sh runs that broker.
guide_broker() {
  {
    commands guides/building-a-broker.md
    commands guides/replication.md
  } | grep -vE '^(\./my_broker|kill)|9092' | follow | grep -x paid >/dev/null
}

# guide_latency [SED-SCRIPT]: without `bench slow-disk`, which needs root and has its own tests,
# and without the CI job, whose limits hold only on that disk.
guide_latency() {
  commands guides/measuring-latency.md | sed '/^measure() {/,/bench report baseline/d' |
    grep -v 'bench slow-disk' | sed -E "${1:-}" | follow >/dev/null
  [[ -s append.html && -s compared.html && -s e2e.html ]]
}

guide_latency_briefly() {
  guide_latency 's/-mib 256/-mib 2/; s/--rounds 3//; s/bench disk/& --ms 10/
    s/bench (append|fetch|e2e)/& --seconds 0.05 --warm-up 0/'
}

# with_slow_flushes COMMAND...: see flushes/slow_flushes.c.
with_slow_flushes() {
  cc -shared -fPIC "$here/flushes/slow_flushes.c" -o "$scratch/slow_flushes.so"
  ONCELOG_IO=posix FLUSHES_FILE=$scratch/flushes LD_PRELOAD=$scratch/slow_flushes.so \
    timeout 1200 "$@"
}

guide_rust() {
  commands reference/c-api.md Rust | follow | diff - <(echo 'invoice for order 0')
  cd billing
  target/debug/billing | diff - <(echo 'invoice for order 1')
  expect_self_contained target/debug/billing
  cp -r "$bindings/rust/tests" .
  timeout 1200 cargo test --test api --test asynchronous --test broker --test records
  cp "$here/flushes/flushes.rs" tests
  with_slow_flushes cargo test --test flushes -- --test-threads 1
  cargo test --doc -p oncelog
  sed -nE 's/^ *(\w+) = (-?[0-9]+),$/\U\1=\2/p' "$bindings/rust/src/error.rs" | diff - <(error_codes)
  comm -23 <(documented_settings | sort -u) \
    <(grep -ohP '\x60\K[a-z.]+(?=\x60)' "$prefix"/share/doc/liboncelog-dev/reference/{c-api,configuration}.md | sort -u) |
    diff /dev/null -
}

expect_job_queue() {
  commands reference/c-api.md 'A job queue' "$1" | follow | grep '^result ' |
    diff - <(seq -f 'result of job %.0f' 0 19)
}

# Only this guide needs a registry, for tokio.
guide_rust_queue() {
  CARGO_NET_OFFLINE=false expect_job_queue 1
  "$here/job_queue.sh" job_queue/target/debug/job_queue
}

guide_rust_shared() {
  cd ../rust/billing
  cargo run --features oncelog/shared | diff - <(echo 'invoice for order 2')
  readelf --dynamic target/debug/billing | grep liboncelog_c.so >/dev/null
}

# -race also enables Go's checks of pointer conversions.
guide_go() {
  export GOFLAGS=-race
  commands reference/c-api.md Go | follow | diff - <(echo 'invoice for order 0')
  cd billing
  go build
  ./billing | diff - <(echo 'invoice for order 1')
  expect_self_contained billing
  mkdir api
  cp "$bindings"/go/*_test.go api
  go test -vet=off ./api
  cp "$here/flushes/flushes_test.go" api
  with_slow_flushes go test -vet=off -run 'ShareTheirFlushes|InFlightAreBounded' ./api
  sed -n 's/.*= C.ONCELOG_ERR_//p' "$bindings/go/error.go" | tr -d _ | diff - <(error_codes | cut -d= -f1)
  go doc oncelog.Settings | grep -oP '^ +- \K[a-z.]+' | diff - <(documented_settings)
}

guide_go_queue() {
  export GOFLAGS=-race
  expect_job_queue 2
  (cd job_queue && go build)
  "$here/job_queue.sh" job_queue/job_queue
}

guide_go_shared() {
  cd ../go/billing
  go build -tags oncelog_shared
  ./billing | diff - <(echo 'invoice for order 2')
  readelf --dynamic billing | grep liboncelog_c.so >/dev/null
}

for guide in "${@:2}"; do
  mkdir "$scratch/$guide"
  cd "$scratch/$guide"
  "guide_$guide"
  echo "ok  guide $guide"
done
