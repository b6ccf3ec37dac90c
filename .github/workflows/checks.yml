name: Checks

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: checks-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: Node ${{ matrix.node }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24, 26]
    container:
      image: node:${{ matrix.node }}-bookworm
      # Some tests mount disks and make namespaces. --init reaps the processes that tests orphan.
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Git refuses a checkout that belongs to another user.
      - run: chown -R root:root .
      - run: .ci/run --strict

  all:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size 1g --cgroupns host
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: chown -R root:root .
      - run: npm ci --ignore-scripts --no-audit --no-fund
      # Tests set memory limits. With cgroup v2, only the root can have both processes and such children.
      - run: |
          echo $$ > /sys/fs/cgroup/cgroup.procs
          npm run test:all -- --strict --install-packages

  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        part: [properties, simulator, backups, fuzz]
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size 1g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: chown -R root:root .
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: .ci/nightly ${{ matrix.part }}
      - if: failure() && matrix.part == 'simulator'
        uses: actions/upload-artifact@v6
        with:
          name: failed-worlds
          path: runs/simulate

  # This suite needs Docker, which the container above lacks.
  compose:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm run test:all -- --strict docker
