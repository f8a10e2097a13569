name: Long tests
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        # PARTS of scripts/test.mjs
        part:
          [
            unit,
            fuzz,
            compose,
            docker,
            store,
            processes,
            servers,
            failover,
            volumes,
            sequences,
            endurance,
            explore,
            simulation,
            virtual,
            arm,
            hosts,
            install,
            e2e,
          ]
    uses: ./.github/workflows/debian.yml
    with:
      part: ${{ matrix.part }}
