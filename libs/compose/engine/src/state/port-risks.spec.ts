import { resources } from '#api';
import { loadProject, type Manifest, manifestsOf } from '#compose';
import { findUnmarkedPorts, listOpenPorts } from '#compose/ports';
import { convert, web } from '../../../src/project.fixture';
import { type RunOptions, withOneOff } from '../attach/one-off';
import { Shop } from '../engine.fixture';
import { prepareUp } from '../up/prepare-up';
import { findNarrowedPorts, findReopenedPorts } from './port-risks';

const plan = (...lines: string[]): Manifest[] =>
  manifestsOf(convert(web('ports: ["25:25"]', ...lines), { namespace: 'shop', isManaged: true }));
const marked = 'x-nestor: { public: true }';

it('calls it a risk to open a closed port, but not to publish an open one in another way', () => {
  expect(findReopenedPorts(plan(), plan(marked))).toMatchObject([{ name: 'open-port:web.25/tcp' }]);
  expect(findReopenedPorts(plan(marked, 'scale: 2'), plan(marked))).toEqual([]);
  expect(findReopenedPorts(plan(marked), plan())).toEqual([]);
});

it.each([
  [['10.0.0.1'], []],
  [['10.0.0.1', '10.0.0.2'], ['narrow-port:web.25/tcp']],
])('finds whether a port that is open on %j would close on some servers', (addresses, names) => {
  const wanted = plan(marked, 'scale: 2');
  const { metadata } = wanted.find((one) => listOpenPorts(one).length > 0)!;
  const status = { loadBalancer: { ingress: addresses.map((ip) => ({ ip })) } };
  const live = { kind: 'Service', metadata, spec: { type: 'LoadBalancer', ports: [{ port: 25 }] }, status };
  expect(findNarrowedPorts([live], wanted).map(({ name }) => name)).toEqual(names);
});

describe('up', () => {
  const file = (keys: object = {}) => ({ services: { db: { image: 'db', ports: ['5432:5432'], ...keys } } });
  const withMark = (isPublic: boolean) => file({ 'x-nestor': { public: isPublic } });
  const listOwned = () => shop.session().objects.owned();
  const countOpen = async () => (await listOwned()).flatMap(listOpenPorts).length;
  let shop: Shop;

  beforeEach(async () => {
    shop = new Shop();
    await shop.up(withMark(true));
  });

  /** Earlier versions have written the same objects without this annotation. */
  function forgetMark(): void {
    shop.api.edit(resources.deployments, 'shop/db', ({ metadata }) => {
      delete metadata!.annotations!['compose.nestor.dev/public-ports'];
      metadata!.annotations!['compose.nestor.dev/digest'] = 'earlier';
    });
  }

  it('closes a port whose mark is gone', async () => {
    await shop.up(file());
    expect(await countOpen()).toBe(0);
  });

  it('keeps the port of an earlier version open and unmarked, until the file marks it', async () => {
    forgetMark();
    expect(await shop.replacedBy(() => shop.up(file()))).toEqual([]);
    await shop.up(file({ image: 'db:2' }));
    expect(findUnmarkedPorts(await listOwned())).toMatchObject([{ service: 'db', port: '5432/tcp' }]);
    expect(
      await shop.replacedBy(() => shop.up({ services: { db: { ...withMark(true).services.db, image: 'db:2' } } })),
    ).toEqual([]);
    expect(findUnmarkedPorts(await listOwned())).toEqual([]);
    expect(await countOpen()).toBe(1);
  });

  it('does not open such a port again once the file has closed it', async () => {
    forgetMark();
    await shop.up(withMark(false));
    await shop.up(file());
    expect(await countOpen()).toBe(0);
  });
});

describe('run on servers', () => {
  const content = { services: { db: { image: 'db', ports: ['25:25', '5432:5432'], 'x-nestor': { public: [25] } } } };

  async function listPublished(options: RunOptions): Promise<string[]> {
    const session = new Shop().open(content, {}, (source) => ({ name: 'shop', project: loadProject(source) }));
    const project = withOneOff(session.project!, 'db', [], { ...options, hasTerminal: false }, session.source);
    const { plan: prepared } = await prepareUp(
      session,
      project,
      { named: ['db'], oneOff: 'db', waitTimeout: 60 },
      async () => undefined,
    );
    return prepared.services.flatMap(({ workload }) => listOpenPorts(workload)).map(({ port }) => port);
  }

  it('publishes only the marked ports of the service', async () => {
    expect(await listPublished({ servicePorts: true })).toEqual(['25/tcp']);
  });

  it('publishes a port of the command line only on the loopback address', async () => {
    expect(await listPublished({ publish: ['127.0.0.1:9229:9229'] })).toEqual([]);
    await expect(listPublished({ publish: ['9229:9229'] })).rejects.toThrow('--publish would open 9229/tcp');
  });
});
