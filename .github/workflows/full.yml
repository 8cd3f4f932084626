# Runs all five suites of .ci/full once a week. Each of their parts is a job.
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
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "parts=$(.ci/full --list | jq --raw-input --null-input --compact-output '[inputs]')" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/languages
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run install
      - run: .ci/full "$PART" || { [ $? -eq 77 ] && echo "::warning::$PART has not run, because this machine cannot run it"; }
