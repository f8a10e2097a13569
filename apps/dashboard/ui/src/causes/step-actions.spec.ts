import { claimRef, createProblem, machineRef, type Problem } from '#diagnosis';
import { findStepAction } from './step-actions';

const actionsOf = ({ steps, params }: Problem) => steps.map((step) => findStepAction(step, params));
const claim = claimRef('shop/data');

it('restores a claim from the backup that the step names, but not from a placeholder', () => {
  const restoreFrom = (backup: string) =>
    actionsOf(createProblem('volume-no-copy-available', claim, { machines: 'a', restoredClaim: 'shop/data', backup }));
  expect(restoreFrom('s3://bucket/nightly.tar')[1]).toMatchObject({
    backup: 'nightly.tar',
    options: { claim: 'shop/data', overwrite: true },
  });
  expect(restoreFrom('<backup>')).toEqual([{ type: 'link', path: '/volumes' }, undefined]);
});

it("restores a machine's volumes onto the node that the step names", () => {
  const params = { claims: 'shop/data', machine: 'host2', targetNode: 'host1', backup: '/backups/nightly.tar' };
  expect(actionsOf(createProblem('volumes-stranded', machineRef('host2'), params))).toMatchObject([
    { options: { node: 'host2', toNode: 'host1', overwrite: true }, confirmName: 'host2' },
  ]);
});

it('leaves a volume without a claim to the command line', () => {
  const params = { machine: 'host1', time: 'noon', target: 'pvc-1' };
  expect(actionsOf(createProblem('volume-writes-lost', claim, params))).toEqual([undefined]);
});
