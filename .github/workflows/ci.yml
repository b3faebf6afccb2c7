# The groups of .ci/run side by side, on Debian as root, where it installs the packages that it needs. The group release runs too,
# so that its failures show early. The group rucio is left out, because it needs a checkout of Rucio's source (RUCIO_SOURCE).
# The checks with containers say SKIP inside a container, so they have a job of their own.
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
    container:
      image: debian:bookworm # its protoc is the version that the generated code needs
      options: --privileged --init # tests create network namespaces, and mount file systems
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        group: [static, tests, race, servers, python, build, release]
    steps:
      - name: tools that .ci/run expects
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends ca-certificates git curl gcc libc6-dev procps
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # checks build earlier commits
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - name: let git work in a folder of another user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: let child cgroups have a memory limit
        if: matrix.group == 'release'
        run: | # only a cgroup without processes can hand a controller down
          mkdir /sys/fs/cgroup/job
          for pid in $(cat /sys/fs/cgroup/cgroup.procs); do echo "$pid" >/sys/fs/cgroup/job/cgroup.procs || true; done
          echo +memory >/sys/fs/cgroup/cgroup.subtree_control
      - run: bash .ci/run ${{ matrix.group }}

  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - run: scripts/check-compose
      - run: scripts/check-maintenance

  fuzz: # not in .ci/run, because its inputs are random and it compiles every package again
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - run: scripts/fuzz 10s

  vulnerabilities: # not in .ci/run, because it needs Go's online database
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.10.0 ./cmd/dapple

  docs:
    runs-on: ubuntu-24.04
    container: debian:bookworm
    timeout-minutes: 15
    steps:
      - run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends ca-certificates git make mkdocs
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: make docs
