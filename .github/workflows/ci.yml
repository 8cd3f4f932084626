# Tests pushes and pull requests. release.yml calls it, too.
name: ci
on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:
    inputs:
      release:
        description: Run only Linux, and also check the packages for all platforms
        type: boolean

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", check-latest: true }
      - uses: actions/setup-java@v5
        with: { distribution: temurin, java-version: "17" }
      - uses: actions/setup-node@v6
        with: { node-version: "20" }
      - uses: actions/setup-python@v6
        with: { python-version: "3.11" }
      - run: .ci/run
      - if: inputs.release
        run: packages/test archives

  quick:
    if: ${{ !inputs.release }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run: { shell: bash }
    env:
      CI: "false" # with "true" a test fails if a program that it needs is not installed
    steps:
      - run: git config --global core.autocrlf false # tests compare files byte by byte
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", check-latest: true }
      - run: go run ./cmd/fencepost demo
      - run: go test -short ./...
