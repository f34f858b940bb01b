# The tests that decide whether a change may land, on a clean checkout. nightly.yml runs the others.
name: Tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
# A new push to a pull request replaces its running tests.
concurrency:
  group: tests-${{ github.head_ref || github.run_id }}
  cancel-in-progress: true
jobs:
  all:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      # Only root gets these from .ci/run.
      - run: >-
          sudo apt-get update &&
          awk '!/^#/ && NF == 1' .ci/packages | xargs sudo apt-get install --yes --no-install-recommends
      - run: .ci/run
        env:
          DEVCLUSTER_CHROMIUM: /usr/bin/google-chrome
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: tests
          path: test-artifacts
          if-no-files-found: ignore
