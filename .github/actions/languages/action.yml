name: Set up the languages
description: Installs the releases of Go, Java, Maven, Node.js and Python that the tests and the packages need
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with: { go-version: "1.27", check-latest: true } # go.mod would give 1.27.0, without the fixes since
    - uses: actions/setup-java@v5
      with: { distribution: temurin, java-version: "25" }
    - shell: bash # the runner's own Maven is too old for packages/java
      run: .ci/maven "$RUNNER_TEMP/maven" >>"$GITHUB_PATH"
    - uses: actions/setup-node@v7
      with: { node-version: "26" }
    - uses: actions/setup-python@v7
      with: { python-version-file: .python-version }
