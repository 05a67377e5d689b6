# Publishes the package and the image of a tag such as v0.3.0, once CI has passed for it.
#
# The repository's settings name the registries. A job whose variable is not set is skipped.
#   Package: the variable NPM_REGISTRY (a URL), and the secret NPM_TOKEN.
#   Image: the variables IMAGE_REGISTRY (a host), IMAGE_NAME (such as team/millrace) and IMAGE_USER, and the secret
#   IMAGE_PASSWORD.
name: Publish

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  checked:
    if: vars.NPM_REGISTRY != '' || vars.IMAGE_REGISTRY != ''
    runs-on: ubuntu-latest
    timeout-minutes: 180
    permissions:
      actions: read
      contents: read
    steps:
      - uses: actions/checkout@v7
      - name: Compare the tag with the version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - name: Wait for CI
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          until
            run=$(gh run list --workflow ci.yml --branch "$GITHUB_REF_NAME" --commit "$GITHUB_SHA" \
              --json databaseId --jq '.[0].databaseId // empty')
            [ -n "$run" ]
          do sleep 10; done
          gh run watch "$run" --interval 60 --exit-status >/dev/null

  package:
    if: vars.NPM_REGISTRY != ''
    needs: checked
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # Before the next step names the registry, which need not have the dependencies.
      - run: npm ci --no-audit && npm pack
      - uses: actions/setup-node@v7
        with:
          registry-url: ${{ vars.NPM_REGISTRY }}
      - run: npm publish "./millrace-${GITHUB_REF_NAME#v}.tgz"
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}

  image:
    if: vars.IMAGE_REGISTRY != ''
    needs: checked
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      IMAGE: ${{ vars.IMAGE_REGISTRY }}/${{ vars.IMAGE_NAME || github.repository }}
    steps:
      - uses: actions/checkout@v7
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ${{ vars.IMAGE_REGISTRY }}
          username: ${{ vars.IMAGE_USER }}
          password: ${{ secrets.IMAGE_PASSWORD }}
      - name: Build and push the image
        run: |
          docker buildx build --platform linux/amd64,linux/arm64 --build-arg "MILLRACE_COMMIT=$GITHUB_SHA" \
            --tag "${IMAGE,,}:${GITHUB_REF_NAME#v}" --push .
