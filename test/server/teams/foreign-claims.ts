// The team blog has claims that name the volume of the team shop, as manifests copied from `kubectl get -o yaml` do.
import { eventually } from '../../tools/eventually';
import { command } from './careless-actions';

/** Each runs a shell script, and resolves with its output. */
interface Shells {
  readonly administrator: (script: string) => Promise<string>;
  readonly member: (team: string, script: string) => Promise<string>;
}

const WAIT_MS = 60_000;
const apply = (...items: object[]): string =>
  `echo '${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}' | kubectl apply -f -`;

function claim(name: string, volumeName?: string, annotations?: object): object {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '32Mi' } }, volumeName };
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name, annotations }, spec };
}

const writer = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'writer' },
  spec: {
    terminationGracePeriodSeconds: 0,
    volumes: [{ name: 'own', persistentVolumeClaim: { claimName: 'own' } }],
    containers: [
      { name: 'main', image: 'local.test/web', command, volumeMounts: [{ name: 'own', mountPath: '/own' }] },
    ],
  },
};

const policy = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'no-claims' } };
const claimCreation = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'] };
/** Makes a restore fail after it has delivered the data. */
const refusalOfClaims = [
  {
    ...policy,
    kind: 'ValidatingAdmissionPolicy',
    spec: {
      matchConstraints: { resourceRules: [{ ...claimCreation, resources: ['persistentvolumeclaims'] }] },
      validations: [{ expression: 'false', message: 'no claims today' }],
    },
  },
  {
    ...policy,
    kind: 'ValidatingAdmissionPolicyBinding',
    spec: { policyName: 'no-claims', validationActions: ['Deny'] },
  },
];

/** Declares tests, which need one bound claim in shop. Afterwards both teams have the objects and limits that they had before. */
export function describeForeignClaims({ administrator, member }: Shells): void {
  const get = (what: string, path: string): Promise<string> =>
    administrator(`kubectl get ${what} -o jsonpath='{${path}}'`);
  let backup: string;
  const restore = (flags: string): Promise<string> => administrator(`nestor server backup restore ${backup} ${flags}`);
  const claimLimit = (namespace: string): Promise<string> =>
    get(`-n ${namespace} quota/nestor-team`, '.spec.hard.persistentvolumeclaims');
  const inWriter = (namespace: string, script: string): Promise<string> =>
    eventually(() => administrator(`kubectl exec -n ${namespace} writer -- /bin/busybox sh -c '${script}'`), WAIT_MS);

  describe("claims that name another team's volume", () => {
    let shopVolume: string;
    const expectNoData = async (namespace: string): Promise<void> => {
      // The name of a volume cannot change, so these claims can never get a restored one.
      expect(await get(`-n ${namespace} pvc copied lost`, '..spec.volumeName')).toBe(`${shopVolume} ${shopVolume}`);
      expect(await get(`pv/${shopVolume}`, '.spec.claimRef.namespace')).toBe('shop');
    };

    beforeAll(async () => {
      shopVolume = await get('-n shop pvc', '.items[0].spec.volumeName');
      const lost = claim('lost', shopVolume, { 'pv.kubernetes.io/bind-completed': 'yes' });
      await member(
        'blog',
        `${apply(claim('copied', shopVolume), lost)}
         kubectl wait pvc/lost --for 'jsonpath={.status.phase}=Lost'
         ${apply(claim('own'), writer)}`,
      );
      await inWriter('blog', 'echo posts >/own/note');
      // The team is above its quota in the backup.
      await administrator('nestor team set blog --quota persistentvolumeclaims=1 --force');
      backup = (JSON.parse(await administrator('nestor server backup -o json')) as { url: string }).url;
      await administrator('nestor team set blog --quota persistentvolumeclaims=50');
    });
    // `nestor team set` refuses a team while one of its namespaces is being deleted.
    afterAll(() =>
      administrator(`kubectl delete namespace blog-copy blog-failed --ignore-not-found --wait=false
                     kubectl delete -n blog pod/writer pvc/own pvc/copied pvc/lost --ignore-not-found
                     kubectl delete namespace blog-copy blog-failed --ignore-not-found`),
    );

    it("do not show that volume in the team's list", async () => {
      const own = await get('-n blog pvc/own', '.spec.volumeName');
      await eventually(async () => {
        const list = await member(
          'blog',
          'kubectl get --raw /apis/servers.nestor.dev/v1alpha1/namespaces/blog/volumes',
        );
        expect(list.match(/pvc-[\w-]+/g)).toEqual([own]);
      }, WAIT_MS);
    });

    it('get none of its data when their namespace is restored', async () => {
      await member('blog', 'kubectl delete pvc copied lost');
      expect(await restore('--namespace blog')).toMatch(/create +PersistentVolumeClaim blog.copied +no data/);
      await expectNoData('blog');
    });

    it("do not stop a copy, which has the team's own data and limits", async () => {
      await restore('--namespace blog --as blog-copy');
      await expectNoData('blog-copy');
      expect(await inWriter('blog-copy', '/bin/busybox cat /own/note')).toBe('posts\n');
      expect(await claimLimit('blog-copy')).toBe('1');
    });

    it("are not restored into another team's namespace", async () => {
      await expect(restore('--namespace blog --as shop')).rejects.toThrow(/belongs to the team shop.*\nNothing was/);
    });

    it('leave the limits in place if a restore fails, and no data for a later namespace of that name', async () => {
      await administrator(apply(...refusalOfClaims));
      try {
        const dryRun = `${apply(claim('probe'))} --dry-run=server`;
        await eventually(() => expect(administrator(dryRun)).rejects.toThrow('no claims today'), WAIT_MS);
        await expect(restore('--namespace blog --as blog-failed')).rejects.toThrow(/no claims today.*\n.*not complete/);
      } finally {
        await administrator('kubectl delete validatingadmissionpolicybinding,validatingadmissionpolicy no-claims');
      }
      expect(await claimLimit('blog-failed')).toBe('3');
      expect(await get('-n blog-failed networkpolicy/nestor-team', '.spec.policyTypes[0]')).toBe('Ingress');
      const reserved = await get('pv', '.items[?(@.spec.claimRef.namespace=="blog-failed")].metadata.name');
      await administrator(`kubectl delete namespace blog-failed --wait=false
                           kubectl wait pv/${reserved} --for 'jsonpath={.status.phase}=Released'`);
    });
  });
}
