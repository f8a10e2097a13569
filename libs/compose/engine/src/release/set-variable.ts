import { randomUUID } from 'node:crypto';
import { UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { takeSnapshot } from '../control/snapshot';
import { listRecords, readRecord } from '../state/records';
import { listReleaseObjects } from '../state/release-objects';
import { planDialog, type Session } from '../state/session';
import { formatChanges } from '../up/describe-changes';
import { type VariableContent } from './content';
import { openVariableRollout } from './edit-variable';
import { submitRelease } from './submit-release';

export type SetVariableOptions = PlanFlags &
  Pick<VariableContent, 'service' | 'name' | 'value'> & { readonly waitTimeout: number };

/** Changes or removes one variable of a deployed service, as a new release. The files stay as they are, so the next `up` has the risk of undoing it. */
export function setVariable(session: Session, options: SetVariableOptions): Promise<void> {
  const { objects, reporter } = session;
  const { service, name, value, waitTimeout } = options;
  if (!/^[!-~]+$/.test(name) || /[=,]/.test(name))
    throw new UserError(
      'the name of a variable must have only printable ASCII characters, and no space, comma or equals sign',
    );
  if (value?.includes('\0')) throw new UserError('the value of a variable cannot contain a NUL character');
  const content: VariableContent = {
    type: 'variable',
    service,
    name,
    value,
    salt: randomUUID(),
    flags: { waitTimeout },
  };
  return runPlan(planDialog(session), options, {
    collect: async () => {
      const [now, records] = await Promise.all([takeSnapshot(objects), listRecords(objects)]);
      const last = records.findLast(({ status }) => status === 'deployed');
      if (last === undefined)
        throw new UserError(
          `${objects.project} has no release; change the variable in its files, and run nestor compose up`,
        );
      const rollout = openVariableRollout(session, content, now, (await readRecord(objects, last)).dependencies);
      await rollout.checkAdmission();
      return { changes: rollout.describe(), liveDigest: now.digest };
    },
    plan: ({ changes, liveDigest }) => ({
      kind: 'compose-set-variable',
      lines: [
        ...formatChanges(changes),
        `The Compose files do not change. Change ${name} there too, because nestor compose up refuses to undo this unasked.`,
      ].map((line) => reporter.escape(line)),
      reliesOn: liveDigest,
    }),
    apply: async () => {
      const command = `${value === null ? 'unset' : 'set'} ${service} ${name}`;
      await submitRelease(session, { content, command, pins: [], releases: await listReleaseObjects(objects) });
    },
  });
}
