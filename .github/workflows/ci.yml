name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests make network namespaces and mount file systems, and need an init that reaps their processes.
      options: --privileged --init
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git make xz-utils
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build the last release from the history.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchains
      - run: .ci/run
        env:
          # A push may follow one that has failed, so it is compared with the commit in .ci/base.
          BASE: ${{ github.event.pull_request.base.sha }}
