name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests need io_uring, FUSE, loop devices, and temporary files outside overlayfs.
      options: --privileged --init --volume /dev:/dev --volume /tmp --volume /var/tmp
    steps:
      - name: Install what the actions need
        run: apt-get update && apt-get install --yes --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # two steps compare with the last release
      - uses: ./.github/actions/toolchains
      - run: .ci/run
