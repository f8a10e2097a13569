# Builds once, and then runs each part of the gate or of the long tests on a machine of its own.
name: Debian
on:
  workflow_call:
    inputs:
      level:
        description: '`all` for the gate, or `long`'
        type: string
        required: true
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # A long test builds an older commit.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: ${{ runner.temp }}/shared/micromamba
          init-shell: none
      - run: .github/in-debian .ci/run --build
      - id: list
        run: echo "parts=$(.github/in-debian node scripts/test.mjs "--$LEVEL" --list-parts)" >>"$GITHUB_OUTPUT"
        env:
          LEVEL: ${{ inputs.level }}
      # With the sources, and in the format that keeps nanoseconds: a build is up to date only while their modification times stay the same.
      - run: |
          sudo tar --format posix --zstd -cf "$RUNNER_TEMP/checkout.tar.zst" .
          sudo tar --format posix --zstd -cf "$RUNNER_TEMP/shared.tar.zst" -C "$RUNNER_TEMP" shared
      - uses: actions/upload-artifact@v5
        with:
          name: build
          path: ${{ runner.temp }}/*.tar.zst
          compression-level: 0
          retention-days: 1
  part:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.build.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: build
          path: ${{ runner.temp }}
      - run: |
          sudo tar -xf "$RUNNER_TEMP/checkout.tar.zst"
          sudo tar -xf "$RUNNER_TEMP/shared.tar.zst" -C "$RUNNER_TEMP"
      - run: .github/in-debian .ci/run --part "$PART"
        env:
          PART: ${{ matrix.part }}
      - if: always()
        run: sudo chown -R "$USER:" .
      - if: always()
        uses: actions/upload-artifact@v5
        with:
          name: test-results-${{ matrix.part }}
          path: test-results/latest/
