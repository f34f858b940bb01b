# Every night, the parts of `npm run test:release`: the tests that are too long for each change.
name: Nightly
on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  release:
    strategy:
      fail-fast: false
      matrix:
        part: [scenarios, released, other-node]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          # The releases are built from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: >-
          sudo apt-get update &&
          awk '!/^#/ && NF == 1' .ci/packages | xargs sudo apt-get install --yes --no-install-recommends
      - run: npm ci && npm install --ignore-scripts --prefix test/runners
      # Some scenarios need root, for namespaces and other users.
      - run: sudo git config --global --add safe.directory "$PWD/.git" && sudo git config --global --add safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" "DEVCLUSTER_CHROMIUM=$DEVCLUSTER_CHROMIUM" npm run test:release -- ${{ matrix.part }}
        env:
          DEVCLUSTER_CHROMIUM: /usr/bin/google-chrome
      - if: failure()
        run: sudo chown -R "$USER" test-artifacts
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.part }}
          path: test-artifacts
          if-no-files-found: ignore
  # This part needs root on Debian, and the permission to create namespaces and a tunnel device.
  laptop:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: node:26-bookworm
      options: --cap-add SYS_ADMIN --cap-add NET_ADMIN --cap-add SYS_PTRACE --device /dev/net/tun --security-opt apparmor=unconfined --shm-size 4g
    steps:
      - uses: actions/checkout@v6
      - run: apt-get update && apt-get install --yes --no-install-recommends e2fsprogs iproute2 mmdebstrap openssh-client
      - run: npm ci
      - run: npm run test:release -- laptop
