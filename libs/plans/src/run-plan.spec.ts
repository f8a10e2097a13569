import { digestPlan } from './digest';
import { type Plan, type Refusal, refuse } from './plan';
import { nameRisk, RisksNotAcceptedError } from './risk';
import {
  confirmRisks,
  NotConfirmedError,
  PlanChangedError,
  type PlanDialog,
  type PlanFlags,
  runPlan,
} from './run-plan';

const plan: Plan = {
  kind: 'discard',
  lines: ['Deletes the volume.'],
  deletes: [{ what: 'the claim', wayBack: 'nestor volume undelete' }, { what: 'its snapshots' }],
  reliesOn: { uid: 'first' },
  question: 'Delete?',
};
const successor = { ...plan, lines: ['Deletes the new volume.'], reliesOn: { uid: 'second' } };
const terminal = { isInteractive: true };
let said: string[];
let asked: string[];
let applied: Plan[];

beforeEach(() => {
  said = [];
  asked = [];
  applied = [];
});

/** @param outcomes what the first and the second planning give */
function run(outcomes: (Plan | Refusal)[], flags: PlanFlags, dialog: Partial<PlanDialog> = {}, isQuiet = false) {
  const confirm = async (question: string): Promise<boolean> => asked.push(question) > 0;
  return runPlan({ say: (text) => said.push(text), confirm, ...dialog }, flags, {
    collect: async () => outcomes.shift()!,
    plan: (outcome) => outcome,
    apply: async (confirmed) => void applied.push(confirmed),
    isQuiet,
  });
}

it.each<[string, Plan, PlanFlags, Partial<PlanDialog>, number]>([
  ['asks on a terminal', plan, {}, terminal, 1],
  ['does not ask with --yes', { ...plan, asksScripts: true }, { yes: true }, terminal, 0],
  ['does not ask for a plan that deletes nothing', { ...plan, question: undefined }, {}, terminal, 0],
  ['goes ahead without a terminal', plan, {}, {}, 0],
  ['reads the answer of a script if the plan requires that', { ...plan, asksScripts: true }, {}, {}, 1],
])('%s', async (_, given, flags, dialog, questions) => {
  await run([given, given], flags, dialog);
  expect(asked).toHaveLength(questions);
  expect(applied).toEqual([given]);
});

it('prints each way back in a dry run, offers the digest, and applies nothing even with --yes', async () => {
  const offer = jest.fn();
  await run([plan], { dryRun: true, yes: true }, { ...terminal, offer });
  expect(said.join('\n').split('\n')).toEqual([
    'Deletes the volume.',
    'What is deleted:',
    '  - the claim. To bring it back: nestor volume undelete',
    '  - its snapshots. It cannot be brought back',
    'This was a dry run. Nothing was changed.',
  ]);
  expect(offer).toHaveBeenCalledWith(digestPlan(plan), 'Delete?', []);
  expect([...asked, ...applied]).toEqual([]);
});

it('applies nothing after the answer no', async () => {
  await expect(run([plan], {}, { ...terminal, confirm: async () => false })).rejects.toThrow(NotConfirmedError);
  expect(applied).toEqual([]);
});

it('shows the new plan, and applies nothing, if the plan has changed during the question', async () => {
  await expect(run([plan, successor], {}, terminal)).rejects.toThrow(PlanChangedError);
  expect(said.at(-1)).toContain('Deletes the new volume.');
  expect(applied).toEqual([]);
});

it('explains a change that the text of the plan does not show', async () => {
  await expect(run([plan, { ...plan, reliesOn: { uid: 'second' } }], {}, terminal)).rejects.toThrow(PlanChangedError);
  expect(said.at(-2)).toContain('replaced or changed meanwhile, under the same name');
});

it('applies nothing if the facts after the question refuse the command', async () => {
  await expect(run([plan, refuse('in-use', 'it is in use')], {}, terminal)).rejects.toThrow('it is in use');
  expect(applied).toEqual([]);
});

it('applies the later plan if only its notes differ', async () => {
  const later = { ...plan, notes: ['The copy is 9 s old.'] };
  await run([plan, later], {}, terminal);
  expect(applied).toEqual([later]);
});

it('applies only the plan of a digest, also with --yes', async () => {
  const flags = { planDigest: digestPlan(plan), yes: true };
  await expect(run([{ ...plan, reliesOn: { uid: 'second' } }], flags)).rejects.toThrow(PlanChangedError);
  await run([plan], flags);
  expect(applied).toEqual([plan]);
});

it('adds nothing to the output that scripts know of a quiet command', async () => {
  await run([plan], {}, {}, true);
  expect(said).toEqual([]);
  await run([plan], { yes: true }, {}, true);
  expect(said).toHaveLength(1);
});

it('gives the same digest for any order of keys, and takes bigints', () => {
  const digest = (reliesOn: object): string => digestPlan({ ...plan, reliesOn });
  expect(digest({ a: 1n, b: 2 })).toBe(digest({ b: 2, a: 1n }));
  expect(digest({ a: 1n })).not.toBe(digest({ a: 2n }));
});

describe('a plan with risks', () => {
  const removal = { name: 'remove-service:worker', harm: 'worker is removed', safeWay: 'Merge it first' };
  const secret = { name: 'old-secret:TOKEN', harm: 'TOKEN gets an earlier value' };
  const risky: Plan = { kind: 'up', lines: ['Deploys.'], risks: [removal, secret] };

  it.each<[string, PlanFlags, Partial<PlanDialog>]>([
    ['without a terminal', {}, {}],
    ['with --yes', { yes: true }, {}],
    ['with --yes on a terminal', { yes: true }, terminal],
    ['if --accept names only the kind', { accept: ['remove-service', 'old-secret'] }, {}],
    ['if the person says no', {}, { ...terminal, confirm: async () => false }],
  ])('is refused %s', async (_, flags, dialog) => {
    await expect(run([{ ...risky, asksScripts: true }], flags, dialog)).rejects.toThrow(RisksNotAcceptedError);
    expect([asked, applied]).toEqual([[], []]);
  });

  it('names the flag for each risk that is still open', async () => {
    await expect(run([risky], { accept: [secret.name] })).rejects.toThrow(
      'nothing was changed, because the plan has a risk:\n  - worker is removed.\n    Merge it first.\n    To accept this, add --accept remove-service:worker',
    );
  });

  it('is printed, and applied without a question, if each risk is accepted', async () => {
    await run([risky], { accept: [removal.name, secret.name] }, terminal, true);
    expect([asked, applied]).toEqual([[], [risky]]);
    expect(said.join()).toContain('Risks:\n  - worker is removed. Merge it first. (--accept remove-service:worker)');
  });

  it('is applied after a yes on a terminal', async () => {
    await run([risky, risky], {}, terminal);
    expect([asked, applied]).toEqual([['Accept these risks?'], [risky]]);
  });

  it('is not applied if a risk has appeared since the question', async () => {
    await expect(run([{ ...risky, risks: [removal] }, risky], {}, terminal)).rejects.toThrow(PlanChangedError);
    expect(applied).toEqual([]);
  });

  it('offers a client only the risks that are still open', async () => {
    const offer = jest.fn();
    await run([risky], { dryRun: true, accept: [secret.name] }, { offer });
    expect(offer).toHaveBeenCalledWith(digestPlan(risky), 'Accept this risk?', [removal]);
  });

  it('is confirmed in the same way outside a plan', async () => {
    const dialog = { say: (text: string) => said.push(text), confirm: async () => true };
    await confirmRisks(dialog, { accept: [secret.name] }, [secret]);
    await expect(confirmRisks({ ...dialog, ...terminal }, { yes: true }, [secret])).rejects.toThrow(
      RisksNotAcceptedError,
    );
    expect(said).toEqual([]);
    await confirmRisks({ ...dialog, ...terminal }, {}, [secret]);
    expect(said.join()).toContain(secret.harm);
  });

  it('has names that are safe to paste into a shell', () => {
    expect(nameRisk('old-secret', 'web', '$(id) x')).toBe('old-secret:web.__id__x');
  });
});
