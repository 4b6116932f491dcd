name: release

on:
  push:
    tags: ['v[0-9]*']

# It publishes nothing: the files stay with this run, as its artifact.
permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    # The tutorials need Debian's programs, and namespaces.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: ./raft-tsdb release --out target/release
      - name: Check the files; a skipped check is no pass
        run: |
          source .ci/setup
          with_kubernetes deploy/package/check-release target/release | tee target/check.log
          ! grep -i '^skipped[: ]' target/check.log
      - uses: actions/upload-artifact@v4
        with:
          name: raft-tsdb-${{ github.ref_name }}
          path: target/release
          if-no-files-found: error
