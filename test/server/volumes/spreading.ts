import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AdvisedUser, expectAdviceWorks, findPrintedCommand, parseProblems } from '../../tools/advice';
import { documentedSteps } from '../documented-steps';
import { type VolumeLab } from './volume-lab';

const page = readFileSync(join(__dirname, '../../../docs/operate/failover.md'), 'utf8');

function workload(kind: string, name: string, podFields: string, fields = ''): string {
  return `---
{ apiVersion: apps/v1, kind: ${kind}, metadata: { name: ${name}, namespace: crowded },
  spec: { replicas: 2, selector: { matchLabels: { app: ${name} } }, ${fields}
    template: { metadata: { labels: { app: ${name} } }, spec: { terminationGracePeriodSeconds: 1, ${podFields}
      containers: [{ name: main, image: 'postgres:18', command: [sleep, infinity], volumeMounts: [{ name: data, mountPath: /data }] }] } } } }
`;
}

// An eviction alone moves neither: `web` prefers host3, and `db` has its volumes there.
const manifests = [
  workload(
    'Deployment',
    'web',
    `volumes: [{ name: data, emptyDir: {} }], affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [
      { weight: 100, preference: { matchFields: [{ key: metadata.name, operator: In, values: [host3] }] } }] } },`,
  ),
  workload(
    'StatefulSet',
    'db',
    '',
    `podManagementPolicy: Parallel, volumeClaimTemplates: [{ metadata: { name: data },
      spec: { storageClassName: replicated, accessModes: [ReadWriteOnce], resources: { requests: { storage: 32Mi } } } }],`,
  ),
].join('');

export function describeSpreading(getLab: () => VolumeLab): void {
  it('names replicas that share one machine, and spreads them within their budget and with their volumes', async () => {
    const lab = getLab();
    const kubectl = 'kubectl -n crowded';
    const listPods = (app: string, field: string) =>
      lab.sh(`${kubectl} get pods -l app=${app} -o jsonpath={.items[*].${field}}`);
    await lab.sh('kubectl create namespace crowded; kubectl taint node host1 host2 away:PreferNoSchedule');
    await lab.apply(manifests);
    await lab.startPod('idle', 'replicated');
    await lab.sh('kubectl delete pod idle');
    await lab.sh(`${kubectl} create pdb web --selector app=web --min-available 2
      ${kubectl} rollout status deployment/web statefulset/db --timeout 200s
      kubectl taint node host1 host2 away-
      ${kubectl} exec db-1 -- sh -c 'echo kept >/data/note'`);

    // `sh` rejects unless the exit code is 0.
    expect(await lab.until(() => lab.sh('nestor status'))).toMatch(
      /deployment\/web in crowded \(host3\), statefulset\/db in crowded \(host3\)\.[^]*: nestor spread -A$/,
    );
    const note = await lab.sh('nestor why deployment/web -n crowded');
    expect(note).toContain('NOTE deployment/web in crowded: All 2 replicas run on host3');
    await expect(lab.sh('nestor spread -n crowdde')).rejects.toThrow('not found');
    await expect(lab.sh('nestor spread service/kubernetes')).rejects.toThrow('neither a Deployment');
    const before = await listPods('web', 'metadata.name');
    await expect(lab.sh(`${/nestor spread .*/.exec(note)![0]} --timeout 1s`)).rejects.toThrow('PodDisruptionBudget');
    expect(await listPods('web', 'metadata.name')).toBe(before);

    await lab.sh(`${kubectl} patch pdb web -p '{"spec":{"minAvailable":1}}'`);
    const user: AdvisedUser = {
      readProblems: async () => parseProblems(await lab.sh('nestor why deployment/web -n crowded -o json'), 'notes'),
      take: (step) => lab.sh(findPrintedCommand(note, step)),
    };
    await expectAdviceWorks(user, 'replicas-share-machine', 'spread-replicas');
    await lab.sh(documentedSteps(page, 'Spread the replicas again')[0]!.script);
    for (const app of ['web', 'db']) expect(new Set((await listPods(app, 'spec.nodeName')).split(' ')).size).toBe(2);
    expect(await lab.sh(`${kubectl} exec db-1 -- cat /data/note`)).toBe('kept');
    expect(await lab.sh('kubectl get nodes -o jsonpath={.items[*].spec.taints}')).toBe('');
    expect((await lab.volume('default/idle')).primary).toBe('host3');
    expect(await lab.sh('nestor spread -A')).toContain('Nothing to do');
    await lab.sh('kubectl delete namespace crowded --wait=false; kubectl delete pvc idle --wait=false');
  });
}
