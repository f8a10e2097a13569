import { type Namespace } from '#api';
import { type ServedResource } from '../../core/resources/served-resource';
import { type AdmissionRequest } from '../admission';
import { namespaceLifecycle } from './namespace-lifecycle';

const request = {
  operation: 'CREATE',
  resource: {
    definition: { group: '', plural: 'configmaps', namespaced: true },
    groupResource: { group: '', resource: 'configmaps' },
  } as unknown as ServedResource,
  namespace: 'new',
  name: 'settings',
} as AdmissionRequest;

/** Creates a ConfigMap while the cache lacks its namespace. */
const judge = async (inStore: Namespace | undefined): Promise<void> => {
  const plugin = namespaceLifecycle(() => Promise.resolve(inStore));
  await plugin.mutate?.(request);
};

describe('namespaceLifecycle with a namespace missing from the cache', () => {
  it('accepts a namespace that another gateway has just created', async () => {
    await expect(judge({ metadata: { name: 'new' }, status: { phase: 'Active' } })).resolves.toBeUndefined();
  });

  it('rejects a terminating namespace', async () => {
    await expect(judge({ metadata: { name: 'new' }, status: { phase: 'Terminating' } })).rejects.toMatchObject({
      code: 403,
      message: expect.stringContaining('because it is being terminated'),
    });
  });

  it('rejects a namespace that does not exist', async () => {
    await expect(judge(undefined)).rejects.toMatchObject({ code: 404, message: 'namespaces "new" not found' });
  });
});
