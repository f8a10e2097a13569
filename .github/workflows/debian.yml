# Runs .ci/run. It needs Debian and root, and GitHub's machines have Ubuntu, so it runs in a privileged container.
name: Debian
on:
  workflow_call:
    inputs:
      part:
        description: a part of the long tests; without one, the gate runs
        type: string
        default: ''
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # A long test builds an older commit.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none
      # Volumes, because overlay mounts of pods cannot lie on the container's own overlay.
      - run: |
          sudo chown -R root: .
          docker run --rm --init --privileged --cgroupns host --volume /tmp --volume /var/lib/docker \
            --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro" --volume "$PWD:/nestor" \
            node:24-bookworm /nestor/.ci/run ${PART:+--part "$PART"}
        env:
          PART: ${{ inputs.part }}
      - if: always()
        run: sudo chown -R "$USER:" .
      - if: always()
        uses: actions/upload-artifact@v5
        with:
          name: test-results-${{ inputs.part || 'gate' }}
          path: test-results
