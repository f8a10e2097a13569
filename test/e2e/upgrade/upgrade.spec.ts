import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { kubectlPath } from '../../tools/kubernetes-clients';
import { NestorCluster } from '../../tools/nestor';

interface StoredObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion?: string;
    readonly managedFields?: readonly { readonly manager: string }[];
  };
  readonly status?: unknown;
}

/** What users have written. Controllers write the status, and may add fields, for example when they bind a claim. */
function userPart({ status: _, ...object }: StoredObject): StoredObject {
  const { resourceVersion: __, managedFields = [], ...metadata } = object.metadata;
  const ownFields = managedFields.filter(({ manager }) => manager.startsWith('kubectl'));
  return { ...object, metadata: { ...metadata, managedFields: ownFields } };
}

const versions = readdirSync(__dirname, { withFileTypes: true }).filter((entry) => entry.isDirectory());

describe.each(versions.map(({ name }) => name))('a data directory of commit %s', (version) => {
  const cluster = new NestorCluster({ runtime: 'fake' });
  const expected = JSON.parse(readFileSync(join(__dirname, version, 'objects.json'), 'utf8')) as StoredObject[];
  const uids = new Set(expected.map(({ metadata }) => metadata.uid));
  /** Whether the older version had the object. Controllers that it lacked create pods and revisions for its workloads. */
  const isOld = ({ metadata }: StoredObject): boolean => uids.has(metadata.uid);
  const readObjects = async (): Promise<StoredObject[]> => {
    const lister = join(__dirname, 'list-objects.mjs');
    const output = execFileSync(process.execPath, [lister, await kubectlPath('v36')], {
      env: { ...process.env, KUBECONFIG: cluster.kubeconfig },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    return JSON.parse(output.toString()) as StoredObject[];
  };

  beforeAll(async () => {
    execFileSync('tar', ['-xzf', join(__dirname, version, 'data.tar.gz'), '-C', cluster.home]);
    await cluster.up();
  });
  afterAll(async () => {
    await cluster.purge();
    rmSync(cluster.home, { recursive: true, force: true });
  });

  it('has every object unchanged', async () => {
    const objects = await readObjects();
    expect(objects.filter(isOld).map(userPart)).toMatchObject(expected.map(userPart));
  });

  it('accepts writes, and has them and all objects after a restart', async () => {
    await cluster.kubectl('-n', 'shop', 'create', 'configmap', 'new', '--from-literal=a=b');
    await cluster.kubectl('-n', 'shop', 'delete', 'configmap', 'late');
    await cluster.nestor('down');
    await cluster.up();
    const objects = await readObjects();
    const remaining = expected.filter(({ metadata }) => metadata.name !== 'late');
    expect(objects.filter(isOld).map(userPart)).toMatchObject(remaining.map(userPart));
    const created = objects.filter(({ kind, metadata }) => kind === 'ConfigMap' && !uids.has(metadata.uid));
    expect(created).toMatchObject([{ metadata: { name: 'new' }, data: { a: 'b' } }]);
  });
});
