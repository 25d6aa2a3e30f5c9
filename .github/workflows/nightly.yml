name: nightly

on:
  schedule:
    - cron: "17 18 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 360 # A hosted job may take no longer. With one round of faults, two cores need about 180 minutes.
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests of an upgrade build the last release
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2 # installs the servers of make test-services, and geckodriver
      # Root can create the network namespaces and small disks of the chaos tests.
      - run: |
          sudo rm -f "$(command -v swift)" # as in ci.yml
          sudo git config --global --add safe.directory "$PWD"
          sudo env "PATH=$PATH" make deps nightly DEPS=all ROUNDS=2 DURATION=5m FUZZTIME=10s
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: fuzz-inputs
          path: "**/testdata/fuzz"
