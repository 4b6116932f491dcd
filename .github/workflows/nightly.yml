name: nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: .ci/nightly --list | jq -Rnr '"stages=\([inputs | split(" ")[0]])"' >>"$GITHUB_OUTPUT"

  stage:
    needs: list
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list.outputs.stages) }}
    runs-on: ubuntu-latest
    timeout-minutes: 55
    # The tests compare with Debian's programs, and the faults need namespaces and loop devices.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged --volume /dev:/dev
    env:
      STAGE: ${{ matrix.stage }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # earlier releases are built from the history
          persist-credentials: false
      - uses: ./.github/actions/tools
      - if: matrix.stage == 'prometheus-otlp'
        env:
          VERSION: 3.5.0
        run: |
          name=prometheus-$VERSION.linux-amd64
          curl -fsSL "https://github.com/prometheus/prometheus/releases/download/v$VERSION/$name.tar.gz" | tar -xz -C /opt
          echo "PROMETHEUS_HOME=/opt/$name" >>"$GITHUB_ENV"
      - if: matrix.stage == 'thanos-cortex'
        env:
          VERSION: 0.41.0
        run: |
          name=thanos-$VERSION.linux-amd64
          curl -fsSL "https://github.com/thanos-io/thanos/releases/download/v$VERSION/$name.tar.gz" | tar -xz -C /opt
          echo "THANOS_HOME=/opt/$name" >>"$GITHUB_ENV"
      - if: matrix.stage == 'thanos-cortex'
        env:
          VERSION: 1.21.1
        run: |
          curl -fsSL --create-dirs -o /opt/cortex/cortex "https://github.com/cortexproject/cortex/releases/download/v$VERSION/cortex-linux-amd64"
          chmod +x /opt/cortex/cortex
          echo "CORTEX_HOME=/opt/cortex" >>"$GITHUB_ENV"
      - run: .ci/nightly "$STAGE"
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: result-${{ matrix.stage }}
          path: |
            target/nightly/*/results
            target/nightly/*/*.log
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.stage }}
          include-hidden-files: true
          path: |
            **/target/surefire-reports
            target/nightly/**/*.html
            target/nightly/**/*.log
            target/nightly/**/*.txt
            ~/.cache/raft-tsdb/fuzz/*/findings

  table:
    needs: stage
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          pattern: result-*
          path: target/nightly
          merge-multiple: true
      - run: .ci/nightly --table | sed 's/^/    /' | tee -a "$GITHUB_STEP_SUMMARY"
