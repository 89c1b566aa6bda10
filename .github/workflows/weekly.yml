# The parts of the suites that take too long for .ci/run, or of which it runs only some tests.
name: Weekly
on:
  schedule:
    - cron: "0 3 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part:
          - test-clients/install
          - test-upgrade/programs
          - test-deploy/alerts
          - test-package/hosts
          - test-package/image
          - test-package/grpc
          - test-package/newcomer
          - compat/zookeeper
          - compat/apps
          - cluster/faults
          - cluster/operators
          - cluster/soak
          - sim/crash-points
          - sim/careless-operator
          - sanitize/checks
          - sanitize/fuzz
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git make xz-utils
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchains
      - run: make ${{ matrix.part }}
