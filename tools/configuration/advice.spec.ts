import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ProblemDefinition, problemDefinitions, type StepDefinition, stepDefinitions } from '#diagnosis';

const problems = Object.entries<ProblemDefinition>(problemDefinitions);
const steps: Readonly<Record<string, StepDefinition>> = stepDefinitions;

/** The calls of `expectAdviceWorks` in all suites. */
function listTestedAdvice(folder = join(__dirname, '../../test')): { problem: string; step: string }[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : listTestedAdvice(path);
    if (!entry.name.endsWith('.ts')) return [];
    const calls = readFileSync(path, 'utf8').matchAll(
      /(?<!function )expectAdviceWorks\([^;]*?,\s*'([a-z-]+)',\s*'([a-z-]+)'\s*[,)]/g,
    );
    return [...calls].map(([, problem = '', step = '']) => ({ problem, step }));
  });
}

describe('the catalogue of problems', () => {
  const tested = listTestedAdvice();
  const isRemedy = (step: string): boolean => steps[step]?.isInspection === undefined;

  it('has a test for each problem that a command can end', () => {
    const untested = problems
      .filter(([, definition]) => definition.steps?.some(isRemedy))
      .filter(([id]) => !tested.some(({ problem, step }) => problem === id && isRemedy(step)));
    expect(untested.map(([id]) => id)).toEqual([]);
  });

  it('has a test that runs each step', () => {
    expect(Object.keys(steps).filter((id) => !tested.some(({ step }) => step === id))).toEqual([]);
  });

  it('has no step that no problem offers', () => {
    const offered = problems.flatMap(([, definition]) => definition.steps ?? []);
    expect(Object.keys(steps).filter((id) => !offered.includes(id as never))).toEqual([]);
  });

  it('lists steps that delete data last, and never first', () => {
    const misordered = problems.filter(([, { steps: ids = [] }]) => {
      const index = ids.findIndex((id) => steps[id]?.deletesData);
      return index === 0 || (index > 0 && !ids.slice(index).every((id) => steps[id]?.deletesData));
    });
    expect(misordered.map(([id]) => id)).toEqual([]);
  });

  it('has no command in a text, where no test would run it', () => {
    const command = /\b(kubectl|nestor|etcdctl|systemctl|journalctl|docker compose) [a-z-]/;
    const offenders = problems.filter(([, { summary, nextStep }]) => command.test(`${summary} ${nextStep}`));
    expect(offenders.map(([id]) => id)).toEqual([]);
  });
});
