# Checks every change. For a tag such as v0.3.0, it also publishes the package and the image.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:

permissions:
  contents: read

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests of upgrades build earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: .ci/run

  external:
    runs-on: ubuntu-latest
    # The tools come from Debian, and rclone from conda-forge.
    container: node:26-bookworm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: npm ci --no-audit && npm run test:external

  release:
    if: github.ref_type == 'tag'
    needs: [check, external]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - name: Compare the tag with the version
        run: |
          version=$(node -p "require('./package.json').version")
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but package.json has the version $version." >&2
            exit 1
          fi
          echo "VERSION=$version" >>"$GITHUB_ENV"
      - name: Build the package
        run: npm ci --no-audit && npm pack
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - name: Build the images, as archives for `docker load`
        run: |
          for arch in amd64 arm64; do
            docker buildx build --platform "linux/$arch" --tag "millrace:$VERSION" \
              --output "type=docker,dest=$RUNNER_TEMP/millrace-image-$VERSION-$arch.tar" .
          done
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk -v version="$VERSION" '/^## / { inside = $2 == version; next } inside' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" "millrace-$VERSION.tgz" "$RUNNER_TEMP"/millrace-image-*.tar --notes-file notes.md
