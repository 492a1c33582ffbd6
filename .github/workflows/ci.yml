# Calls only ./dev, so that every failure can be repeated on a developer's machine. See docs/testing.md.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
permissions:
  contents: read

jobs:
  gate:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-26.04
    # The linters need Debian 12, and the tests need namespaces and mounts.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y git
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7 # the Go of Debian 12 is too old for the client
        with:
          go-version-file: clients/go/go.mod
          cache: false
      - run: git config --system safe.directory "$PWD"
      - run: .ci/run
      - if: failure()
        run: tar czf logs.tar.gz /tmp/curlew-*
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: gate
          path: logs.tar.gz

  deep:
    if: github.event_name == 'schedule'
    strategy:
      fail-fast: false
      matrix:
        job: [seeds, soak, api, clients, crash, cluster, upgrades, browsers, containers, http2, threads, timed, unstable]
    runs-on: ubuntu-26.04
    # The job with Docker runs on the runner itself.
    container:
      image: ${{ matrix.job != 'containers' && 'debian:12' || '' }}
      options: --privileged --init
    steps:
      - run: command -v git || { apt-get update && apt-get install -y git sudo; }
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # some jobs build the previous release
      - uses: actions/setup-go@v7
        with:
          go-version-file: clients/go/go.mod
          cache: false
      - run: sudo git config --system safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" ./dev ci --deep ${{ matrix.job }}
      - if: always()
        run: sudo tar czf logs.tar.gz /tmp/curlew-*
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.job }}
          path: logs.tar.gz
