name: Install fencepost
description: Puts fencepost on the PATH, a Kafka broker for tests that loses acknowledgements on purpose
inputs:
  version:
    description: A version such as v1.2.3. The default is the newest.
    default: ""
runs:
  using: composite
  steps:
    - shell: bash
      env:
        RELEASES: https://github.com/fencepostmq/fencepost/releases
        VERSION: ${{ inputs.version }}
      run: |
        case $RUNNER_OS in macOS) os=darwin ;; Windows) os=windows ;; *) os=linux ;; esac
        case $RUNNER_ARCH in ARM64) arch=arm64 ;; *) arch=amd64 ;; esac
        dir=$RUNNER_TEMP/fencepost
        mkdir -p "$dir"
        cd "$dir" # not tar -C, which takes the backslashes of Windows for escapes
        from=latest/download
        [ -z "$VERSION" ] || from=download/$VERSION
        curl --fail --silent --show-error --location --retry 3 --output archive.tar.gz "$RELEASES/$from/fencepost-$os-$arch.tar.gz"
        tar xzf archive.tar.gz
        echo "$dir" >>"$GITHUB_PATH"
