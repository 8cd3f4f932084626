# Publishes a version when its tag is pushed, see RELEASING.md.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: write # for the release
  packages: write # for the container image
  id-token: write # for PyPI and npm, which need no password

jobs:
  test:
    uses: ./.github/workflows/ci.yml
    with: { release: true }
    permissions:
      contents: read

  release:
    needs: test
    runs-on: ubuntu-latest
    env:
      GH_TOKEN: ${{ github.token }}
      IMAGE: ghcr.io/${{ github.repository }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/languages

      - name: Build everything
        run: |
          packages/build "${GITHUB_REF_NAME#v}"
          dist/bin/linux-amd64/fencepost version | grep -F "fencepost $GITHUB_REF_NAME ("

      # npm comes first, because its settings are the most likely to stop a release. Then nothing else is public yet.
      - name: Publish the npm packages, first those with a binary
        run: |
          for package in ./dist/npm/fencepost-[a-z]*.tgz ./dist/npm/fencepost-[0-9]*.tgz; do
            id=$(tar xzOf "$package" package/package.json | jq -r '"\(.name)@\(.version)"')
            # After a failed release some are already published.
            npm view "$id" name 2>/dev/null | grep -q . || npm publish --access public "$package"
          done

      # The image has the binaries of the release instead of those that the Dockerfile compiles.
      - name: Publish the container image
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for arch in amd64 arm64; do
            packages/image "dist/bin/linux-$arch" "dist/image/$arch/files"
            docker buildx build --push --platform "linux/$arch" --build-context "build=dist/image/$arch" --tag "$IMAGE:$GITHUB_REF_NAME-$arch" .
          done
          docker buildx imagetools create --tag "$IMAGE:$GITHUB_REF_NAME" --tag "$IMAGE:latest" "$IMAGE:$GITHUB_REF_NAME"-{amd64,arm64}

      - name: Publish the wheels
        uses: pypa/gh-action-pypi-publish@release/v1
        with: { packages-dir: dist/python, skip-existing: true }

      # Maven Central checks the files after this step. The result is at https://central.sonatype.com/publishing/deployments.
      - name: Publish the jars
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          CENTRAL_TOKEN: ${{ secrets.CENTRAL_TOKEN }}
        run: |
          gpg --batch --import <<<"$SIGNING_KEY"
          shopt -s globstar
          for file in dist/maven/**/*.{jar,pom}; do gpg --batch --armor --detach-sign "$file"; done
          (cd dist/maven && zip -qr ../central.zip . -x '*/maven-metadata*')
          curl --no-progress-meter --fail-with-body --header "Authorization: Bearer $CENTRAL_TOKEN" --form bundle=@dist/central.zip \
            "https://central.sonatype.com/api/v1/publisher/upload?name=fencepost-$GITHUB_REF_NAME&publishingType=AUTOMATIC"

      - name: Publish the binaries
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/release/*
