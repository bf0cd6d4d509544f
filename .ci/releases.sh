# shellcheck shell=bash
# Builds and installs earlier releases, for ./test previous and .ci/run. Sourced after setup.sh.

# shellcheck disable=SC2034  # for the scripts that source this
PREVIOUS_RELEASE=e2a4beea # 0.1.9

# git, in a clone that may belong to another user.
project_git() {
  git -c safe.directory='*' "$@"
}

has_commit() {
  project_git rev-parse --quiet --verify "$1^{commit}" >/dev/null 2>&1
}

# find_commit COMMIT: as has_commit, after deepening a shallow clone that lacks it.
find_commit() {
  if ! has_commit "$1" &&
    [[ $(project_git rev-parse --is-shallow-repository 2>/dev/null) == true ]]; then
    project_git fetch --quiet --unshallow || echo "could not deepen the shallow clone" >&2
  fi
  has_commit "$1"
}

# Prints nothing if the cache is turned off.
cache_folder() {
  echo "${ONCELOG_CACHE-${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/oncelog}"
}

releases_folder() {
  local cache
  cache=$(cache_folder)
  if [[ -n $cache ]] && mkdir -p "$cache/releases" 2>/dev/null && [[ -w $cache/releases ]]; then
    realpath "$cache/releases"
  else
    echo "releases are kept in build/releases${cache:+, because $cache cannot be written}" >&2
    mkdir -p build/releases
    realpath build/releases
  fi
}

# build_commit COMMIT PREFIX
build_commit() {
  local source=$2.source
  rm -rf "$source"
  mkdir "$source"
  project_git archive "$1" | tar -x -C "$source"
  (
    cd "$source" || exit
    ONCELOG_WERROR=OFF configure release -DONCELOG_BUILD_TESTS=OFF -DONCELOG_BUILD_TOOLS=OFF \
      -DONCELOG_WITH_TORTURE=OFF -DONCELOG_WITH_BENCH=OFF
    build release
    cmake --install build/release --prefix "$2" >/dev/null
  )
  rm -rf "$source"
}

# install_release COMMIT: installs its library unless it is cached, and sets RELEASE_PREFIX.
# Relies on `set -e`, so do not call it in a condition.
install_release() {
  local commit compiler
  if ! find_commit "$1"; then
    echo "this clone lacks the commit $1; fetch the project's whole history" >&2
    return 1
  fi
  commit=$(project_git rev-parse "$1^{commit}")
  use_toolchain
  # Systems that share a cache cannot link each other's objects.
  compiler=$("${CXX:-c++}" -v 2>&1 | sha256sum)
  RELEASE_PREFIX=$(releases_folder)/${commit:0:12}-${compiler:0:8}
  (
    flock 9
    if [[ ! -e $RELEASE_PREFIX/.has-library ]]; then
      build_commit "$commit" "$RELEASE_PREFIX"
      touch "$RELEASE_PREFIX/.has-library"
    fi
  ) 9>"$RELEASE_PREFIX.lock"
  echo "the library of $1 is installed in $RELEASE_PREFIX"
}
