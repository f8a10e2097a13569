import { EventEmitter } from 'node:events';
import { request } from 'node:https';
import { Readable } from 'node:stream';
import { type ClusterAccess } from '#client';
import { type PlanFlags, RisksNotAcceptedError } from '#plans';
import { type Action, type Progress } from '#servers-api';
import { ServersClient } from './servers-client';

jest.mock('node:https', () => ({ ...jest.requireActual<object>('node:https'), request: jest.fn() }));

const client = new ServersClient({
  server: 'https://cluster.test',
  context: 'test',
  namespace: 'shop',
} as ClusterAccess);
const done = [{ done: true }] as const;
const dryRun: Progress[] = [
  { text: 'Replaces the claim.' },
  { planDigest: 'abc', question: 'Replace?' },
  { text: 'This was a dry run.' },
  ...done,
];
let bodies: unknown[];
let output: string[];

/** Answers the next requests: with these lines, or with an error of this status code. */
function respond(...responses: (readonly Progress[] | number)[]): void {
  bodies = [];
  output = [];
  jest.mocked(request).mockImplementation(() => {
    const sent = new EventEmitter();
    const end = (body = '{}'): void => {
      bodies.push(JSON.parse(body));
      const next = responses.shift()!;
      const isRefused = typeof next === 'number';
      const lines = (isRefused ? [{ message: 'refused' }] : next).map((line) =>
        Buffer.from(`${JSON.stringify(line)}\n`),
      );
      sent.emit(
        'response',
        Object.assign(Readable.from(lines, { objectMode: false }), { statusCode: isRefused ? next : 200 }),
      );
    };
    return Object.assign(sent, { setHeader: () => undefined, end }) as never;
  });
}

function run(type: Action['type'], flags: PlanFlags, isInteractive: boolean): Promise<void> {
  const print = (text: string): number => output.push(text);
  const dialog = { say: print, note: print, confirm: async (question: string) => print(question) > 0, isInteractive };
  return client.run(dialog, { type, namespace: 'shop', name: 'db', options: { dryRun: false, ...flags } }, flags);
}

it('sends the digest of the plan that was confirmed', async () => {
  respond(dryRun, done);
  await run('volumes/undelete', {}, false);
  expect(output).toEqual(['Replaces the claim.', 'Replace?']);
  expect(bodies).toEqual([{ dryRun: true }, { planDigest: 'abc' }]);
});

describe('a plan with a risk', () => {
  const risks = [{ name: 'damaged-copy:shop/db', harm: 'The copy is damaged' }];
  const offer: Progress[] = [{ text: 'The copy is damaged.' }, { planDigest: 'abc', question: 'Go?', risks }, ...done];

  it('is not confirmed by an answer in a pipe', async () => {
    respond(offer, done);
    await expect(run('volumes/promote', {}, false)).rejects.toThrow(RisksNotAcceptedError);
    expect(bodies).toEqual([{ dryRun: true }]);
  });

  it('is confirmed by a person, who sees the risk once', async () => {
    respond(offer, done);
    await run('volumes/promote', {}, true);
    expect(output).toEqual(['The copy is damaged.', 'Go?']);
    expect(bodies.at(-1)).toEqual({ planDigest: 'abc' });
  });

  it('gets the names of --accept with --yes, and no digest', async () => {
    respond(done);
    await run('volumes/promote', { yes: true, accept: ['damaged-copy:shop/db'] }, true);
    expect(bodies).toEqual([{ accept: ['damaged-copy:shop/db'] }]);
  });
});

it('shows the new plan, and fails, if the server refuses the digest', async () => {
  respond(dryRun, [{ text: 'Replaces another claim.' }, { error: 'the plan has changed' }]);
  await expect(run('volumes/undelete', {}, true)).rejects.toThrow('the plan has changed');
  expect(output.at(-1)).toBe('Replaces another claim.');
});

it('asks, and sends no digest, if the server has version 0.3.0', async () => {
  respond([{ text: 'Rolls back.' }, ...done], done);
  await run('volumes/rollback', {}, false);
  expect(output).toEqual(['Rolls back.', 'Apply this plan?']);
  expect(bodies).toEqual([{ dryRun: true }, {}]);
});

it('asks without a plan if such a server has no dry run of the action', async () => {
  respond(400, done);
  await run('volumes/accept-loss', {}, true);
  expect(output.at(-1)).toBe('Apply this plan?');
  expect(bodies).toEqual([{ dryRun: true }, {}]);
});

it.each<[Action['type'], PlanFlags]>([
  ['volumes/delete-snapshot', {}],
  ['backups/restore', {}],
  ['volumes/rollback', { yes: true }],
])('sends %s with %j from a script as version 0.3.0 did', async (type, flags) => {
  respond(done);
  await run(type, flags, false);
  expect(bodies).toEqual([{}]);
});

it('offers the rest of a restore that is possible only in part', async () => {
  respond([...dryRun.slice(0, -1), { error: 'a volume is missing', isPartial: true }], done);
  await run('backups/restore', {}, true);
  expect(output).toEqual(['Replaces the claim.\na volume is missing', 'Replace?']);
});

it('says that a list has only what the user may see', async () => {
  respond(403, [{}]);
  const note = jest.fn();
  await client.list('volumes', undefined, note);
  expect(note).toHaveBeenCalledWith(expect.stringContaining('only the volumes of the namespace shop'));
});

it("adds the user's context to the advised commands that work from a laptop", async () => {
  const laptop = new ServersClient({ server: 'https://cluster.test' } as ClusterAccess, { context: 'my prod' });
  respond([{ text: 'Run nestor volume rollback shop/data s1, or on a server nestor volume adopt v.' }, ...done]);
  const say = (text: string): void => void output.push(text);
  await laptop.act({ say, note: say }, { type: 'volumes/snapshot', namespace: 'shop', name: 'data', options: {} });
  expect(output).toEqual([
    "Run nestor volume rollback --context 'my prod' shop/data s1, or on a server nestor volume adopt v.",
  ]);
});
