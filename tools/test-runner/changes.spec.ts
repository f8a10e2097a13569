import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { AREAS } from './areas';
import { findChangedPaths, selectConcerned } from './changes';
import { CostTable } from './costs';
import { root } from './job';
import { parseOptions } from './options';
import { divideIntoParts, estimateSeconds, PARTS } from './parts';
import { Planner } from './plan';
import { listSuites } from './suites';
import { UsageError } from './usage-error';

const suites = [...listSuites('e2e'), ...listSuites('long')];

describe('the suites that concern a change', () => {
  const candidates = [
    'apps/ingress/src/a.spec.ts',
    'libs/raft/src/a.spec.ts',
    'test/e2e/ingress.spec.ts',
    'test/processes/store/kill.spec.ts',
    'test/server/volumes/volumes.spec.ts',
    'tools/configuration/doc-links.spec.ts',
  ];
  const [ingressUnit, , ingress, , volumes, links] = candidates;

  it.each([
    ['a folder of an area', 'apps/ingress/', [ingressUnit, ingress, links]],
    ['a file of an area', 'libs/acme/src/gone.ts', [ingressUnit, ingress, links]],
    ['a shared library', 'libs/machinery/src/a.ts', candidates],
    ['all apps', 'apps/', candidates],
    ['the whole checkout', findChangedPaths([root])[0]!, candidates],
    ['the command', 'bin/nestor', candidates],
    ['a folder with the scripts of the build', 'scripts/', candidates],
    ['the dependencies', 'package-lock.json', candidates],
    ['a suite', 'test/e2e/ingress.spec.ts', [ingress]],
    ['a helper that a suite imports through other files', 'test/engine/network/machine.ts', [volumes]],
    ['a manifest of a test', 'test/server/volumes/a.yaml', [volumes]],
    ["a library's README", 'libs/machinery/README.md', [links]],
  ])('of %s', (_, path, expected) => {
    expect(candidates.filter(selectConcerned([path]))).toEqual(expected);
  });

  it('are not found for a folder that does not exist', () => {
    expect(() => findChangedPaths([join(root, 'apps/ingres')])).toThrow(UsageError);
  });
});

describe('the areas', () => {
  const areas = Object.values(AREAS);
  const prefixes = areas.flatMap((area) => area.suites.map((suite) => `test/${suite}`));

  it('name only sources and suites that exist', () => {
    const exists = (source: string): boolean =>
      existsSync(join(root, source)) ||
      readdirSync(join(root, dirname(source))).some((name) => name.startsWith(source));
    expect(areas.flatMap(({ sources }) => sources).filter((source) => !exists(source))).toEqual([]);
    expect(prefixes.filter((prefix) => !suites.some((suite) => suite.startsWith(prefix)))).toEqual([]);
  });

  it('have every suite; add a new one to its capability in tools/test-runner/areas.ts', () => {
    expect(suites.filter((suite) => !prefixes.some((prefix) => suite.startsWith(prefix)))).toEqual([]);
  });
});

describe('test/costs.tsv', () => {
  const costs = CostTable.read();
  const { rows } = costs;
  const planLongTests = () =>
    new Planner({ options: parseOptions(['--long']), costs, isSelected: () => true }).listDemands();

  it('has a row for each suite of the gate; npm run test:all -- --record-costs <suite> adds one', () => {
    const recorded = rows.filter(({ level }) => level === 'gate').map(({ name }) => name);
    expect(suites.filter((suite) => suite.endsWith('.spec.ts') && !recorded.includes(suite))).toEqual([]);
  });

  it('has a row for each long suite outside of virtual machines; npm run test:long -- --record-costs <suite> adds one', () => {
    const recorded = new Set(rows.filter(({ level }) => level === 'long').map(({ name }) => name));
    const listed = planLongTests().map(({ name }) => name);
    const longSuites = listed.filter((name) => name.endsWith('.long.ts') && !name.startsWith('test/virtual/'));
    expect(longSuites.filter((suite) => !recorded.has(suite))).toEqual([]);
  });

  it('keeps each part of the long tests within 45 minutes', () => {
    const jobs = planLongTests();
    const parts = divideIntoParts(jobs, PARTS.long);
    const seconds = PARTS.long.map((part) => estimateSeconds(jobs.filter(({ name }) => parts.get(name) === part)));
    expect(Math.max(...seconds)).toBeLessThanOrEqual(45 * 60);
  });

  it('has no job twice, as a merge may leave it', () => {
    const keys = rows.map(({ level, name }) => `${level} ${name}`);
    expect(keys.filter((key, index) => keys.indexOf(key) !== index)).toEqual([]);
  });

  it('has no row for a suite that is gone', () => {
    const paths = rows.map(({ name }) => name.split(' ')[0] ?? '').filter((path) => !path.startsWith('check:'));
    expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
  });
});
