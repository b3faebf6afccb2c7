# Every check that decides whether a change may land: .ci/run, on Debian as root, where it installs the packages that it needs.
# These say SKIP here: the two checks with Rucio's own clients and server, which need a tree of Rucio's source (RUCIO_SOURCE, or
# ../shared/rucio), and the check with containers, which has a job of its own below.
name: ci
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
    container: debian:bookworm # its protoc is the version that the generated code needs
    timeout-minutes: 150
    steps:
      - name: tools that .ci/run expects
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends ca-certificates git curl gcc libc6-dev procps
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          fetch-depth: 0 # checks build earlier commits
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - name: let git work in a folder of another user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run

  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: scripts/check-compose

  docs:
    runs-on: ubuntu-24.04
    container: debian:bookworm
    timeout-minutes: 15
    steps:
      - run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends ca-certificates git make mkdocs
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: make docs
