# Runs the third tier of the tests every night, with new seeds each time.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      first_seed:
        description: The first seed of a run to repeat
        required: false

permissions:
  contents: read

jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        part: [tests, seeds, gentle, testers, rollouts, release]
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests of upgrades build earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci --no-audit && .ci/nightly ${{ matrix.part }}
        env:
          FIRST_SEED: ${{ inputs.first_seed }}
