// A namespace is deleted, and created again for another team. The node still has its copy of the first team's image.
import { nameOnNode, pinAnnotation } from '#images/pins';
import { eventually } from '../../tools/eventually';
import { type ServersLab, START_MS } from '../servers-lab';
import { type Step } from './step';

const namespace = 'preview';
const image = 'local.test/source:1';

export const inheritedImages: Step = {
  name: "gives a namespace that is created again none of the former team's images",
  run: ({ lab }) => expectNoInheritedImages(lab),
};

/** Adds the teams `former` and `later`, and removes them again. */
async function expectNoInheritedImages(lab: ServersLab): Promise<void> {
  const directory = `${lab.directory}/${namespace}`;
  const member = (script: string) => lab.sh('host2', `cd ${directory}; export KUBECONFIG=$PWD/kubeconfig\n${script}`);
  const addTeam = (team: string) =>
    lab.sh(
      'host1',
      `nestor team add ${team} --namespace ${namespace}; mkdir -p ${directory}
       nestor user add ${team} --role edit --namespace ${namespace} --server https://10.0.0.11:6443 >${directory}/kubeconfig`,
    );
  const removeTeam = (team: string) =>
    lab.sh('host1', `nestor team remove ${team}; kubectl delete namespace ${namespace} --timeout 120s`);
  const upload = (team: string) =>
    member(
      `mkdir -p bin; cp "$(which busybox)" bin; echo ${team} >source
       tar -c bin source | nestor image import - ${image} --context ${team}`,
    );
  /** Resolves with the file in the image, or with the reason why the pod cannot start. */
  const run = async (pod: string, name: string, flags = ''): Promise<string> => {
    await member(
      `kubectl run ${pod} --image ${name} --image-pull-policy Never --restart Never ${flags} --command -- /bin/busybox cat /source`,
    );
    const reason = await eventually(async () => {
      const state = await member(`kubectl get pod ${pod} -o jsonpath='{.status.containerStatuses[0].state..reason}'`);
      expect(state).toMatch(/^(Completed|ErrImage|ImagePullBackOff)/);
      return state;
    }, START_MS);
    return reason === 'Completed' ? (await member(`kubectl logs ${pod}`)).trim() : reason;
  };

  await addTeam('former');
  await upload('former');
  expect(await run('own', image)).toBe('former');
  const id = await member(`kubectl get uploadedimages -o jsonpath='{.items[0].spec.versions[0].id}'`);
  await removeTeam('former');

  await addTeam('later');
  const refused = expect.stringMatching(/^(ErrImage|ImagePullBackOff)/) as unknown;
  expect({
    byName: await run('by-name', image),
    byPin: await run('by-pin', image, `--annotations ${pinAnnotation}=${image}=${id}`),
    byId: await run('by-id', id),
    byNameOnNode: await run('by-name-on-node', nameOnNode(namespace, id)),
  }).toEqual({ byName: refused, byPin: refused, byId: refused, byNameOnNode: refused });
  await upload('later');
  expect(await run('own', image)).toBe('later');
  await removeTeam('later');
}
