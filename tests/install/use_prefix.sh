# shellcheck shell=bash
# Lets compilers and programs find the libraries installed in $prefix. Sourced, not run.

# A package must work without search paths.
if [[ ${prefix:?} != /usr ]]; then
  libdir=$(dirname "$(find "$prefix" -name liboncelog_c.so)")
  export CMAKE_PREFIX_PATH=$prefix PKG_CONFIG_PATH=$libdir/pkgconfig
  export LIBRARY_PATH=$libdir LD_LIBRARY_PATH=$libdir
fi

# expect_self_contained PROGRAM: fails if it needs more than the C and C++ runtimes.
expect_self_contained() {
  local needed
  needed=$(readelf --dynamic "$1" | grep NEEDED)
  ! grep -vE '\[(lib(c|m|resolv|stdc\+\+|gcc_s)\.so|ld-linux)' <<<"$needed"
}
