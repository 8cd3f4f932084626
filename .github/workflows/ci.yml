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
      - uses: actions/checkout@v7
      - uses: ./.github/actions/languages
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
    steps:
      - run: git config --global core.autocrlf false # tests compare files byte by byte
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with: { go-version: "1.27", check-latest: true }
      - run: go run ./cmd/fencepost demo
      - run: go test ./...
