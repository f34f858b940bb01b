# Every night on the published images of the real programs, which ordinary tests only stand in for.
name: Real programs
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # Users' `npm audit` can't see the packages inside the bundles.
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm run audit:bundled
  # Makers withdraw images.
  catalog-images:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm ci --ignore-scripts
      - run: |
          images=$(node scripts/release/catalog-images.mjs)
          status=0
          for image in $images; do
            docker manifest inspect "$image" > /dev/null || { echo "::error::$image can't be pulled"; status=1; }
          done
          exit $status
  suite:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Runners have cgroup v2.
      - run: npm run test:real -- --set clusterd
      - if: always()
        run: cat test-artifacts/real-programs.md >> "$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: real-programs
          path: test-artifacts
