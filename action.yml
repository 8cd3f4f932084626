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
        GH_TOKEN: ${{ github.token }}
        VERSION: ${{ inputs.version }}
      run: |
        case $RUNNER_OS in macOS) os=darwin ;; Windows) os=windows ;; *) os=linux ;; esac
        case $RUNNER_ARCH in ARM64) arch=arm64 ;; *) arch=amd64 ;; esac
        dir=$RUNNER_TEMP/fencepost
        mkdir -p "$dir"
        cd "$dir" # not tar -C, which takes the backslashes of Windows for escapes
        gh release download ${VERSION:+"$VERSION"} --repo fencepostmq/fencepost --pattern "fencepost-$os-$arch.tar.gz" --output - | tar xz
        echo "$dir" >>"$GITHUB_PATH"
