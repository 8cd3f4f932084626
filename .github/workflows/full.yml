# Runs the full tier of the tests once a week. Each step of .ci/full is a job, and "vulnerabilities" is govulncheck.
name: full
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "steps=$(.ci/full --list | jq --raw-input --null-input --compact-output '[inputs]')" >>"$GITHUB_OUTPUT"

  step:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-latest
    timeout-minutes: 240
    env:
      STEP: ${{ matrix.step }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with: { go-version: "1.27", check-latest: true }
      - uses: actions/setup-java@v5
        with: { distribution: temurin, java-version: "25" }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - uses: actions/setup-python@v7
        with: { python-version-file: .python-version }
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run install
      - run: .ci/full "$STEP" || { [ $? -eq 77 ] && echo "::warning::$STEP has not run, because this machine cannot run it"; }
