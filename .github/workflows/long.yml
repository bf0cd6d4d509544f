# Runs `.ci/run long` every week. Each step is a job of its own, because GitHub stops a job after
# six hours.
name: Long checks

on:
  schedule:
    - cron: "17 2 * * 6" # Saturday, 02:17 UTC
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        shell: bash # with pipefail
        run: .ci/run list-long | jq -Rnr '"steps=\([inputs])"' >>"$GITHUB_OUTPUT"

  check:
    name: ${{ matrix.step }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # The tests need io_uring, FUSE, loop devices, and temporary files outside overlayfs.
      options: --privileged --init --volume /dev:/dev --volume /tmp --volume /var/tmp
    steps:
      - name: Install what the actions need
        run: apt-get update && apt-get install --yes --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # some steps build the last release
      - name: Let CMake and Cargo clone the checkout, which belongs to the runner's user
        run: git config --system safe.directory '*'
      - uses: ./.github/actions/toolchains
      - run: .ci/run ${{ matrix.step }}
