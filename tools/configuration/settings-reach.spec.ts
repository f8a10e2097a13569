import { stringify } from 'yaml';
import { type AnyComponent, type ComponentContext, electionSettings, readSettings, type Setting } from '#process';
import { components } from '../../apps/components';
import { Launcher } from '../../apps/composition/src/cluster/launcher';
import { ClusterConfig } from '../../apps/composition/src/config/cluster-config';
import { ConfigFile } from '../../apps/composition/src/config/config-file';
import { keys } from '../../apps/composition/src/config/keys';
import { pullSettings } from '../../apps/node-agent/src/images/pull-settings';
import { startHost } from '../../apps/test-kit/src/host';

/** A value of each kind that is no setting's default. */
const samples: Readonly<Record<Setting['kind'], string>> = {
  string: 'sample',
  list: 'a,b',
  url: 'https://sample.test',
  urls: 'https://sample.test',
  integer: '17',
  count: '17',
  address: '127.0.0.1:17',
  addresses: '127.0.0.1:17',
  ip: '192.0.2.17',
  cidr: '192.0.2.0/24',
  networks: '192.0.2.0/24',
  cidrs: '192.0.2.0/24',
  range: '17-71',
  duration: '17s',
  file: __filename,
  path: __filename,
  bool: '',
  choice: '',
};

function sampleOf({ kind, choices, default: text }: Setting): string {
  const others = kind === 'bool' ? ['true', 'false'] : choices;
  return others?.find((other) => other !== text) ?? samples[kind];
}

/** The settings of a component that users can set under its name in cluster.yaml. */
const keysOf = ({ name }: AnyComponent) => [...keys.values()].filter(({ component }) => component === name);

describe.each(components.map((component) => [component.name, component] as const))('%s', (name, component) => {
  it('has a key in cluster.yaml for each setting that does not connect processes', () => {
    const variables = [...keys.values()]
      .filter((key) => [name, undefined].includes(key.component))
      .map((key) => key.variable);
    const declared = Object.keys(component.settings).filter((setting) => !component.settings[setting]?.isWiring);
    expect(variables).toEqual(expect.arrayContaining(declared));
  });

  it('gets the same values from cluster.yaml as a separate process gets from its environment', async () => {
    const texts = Object.fromEntries(keysOf(component).map((key) => [key.name, sampleOf(key.setting)]));
    const config = new ClusterConfig(
      new ConfigFile(stringify({ components: { [name]: texts } }), 'cluster.yaml').values,
    );
    const launcher = new Launcher(config, { add: (running) => running } as ComponentContext);
    const wiring = Object.keys(component.settings).filter((setting) => component.settings[setting]?.isWiring);
    launcher.supply(Object.fromEntries(wiring.map((setting) => [setting, undefined])));
    const create = jest.fn();
    await launcher.start({ ...component, create }, undefined);
    const table = Object.fromEntries(keysOf(component).map((key) => [key.name, component.settings[key.name]!]));
    expect(create.mock.calls[0][0]).toMatchObject(readSettings(table, texts));
  });
});

it('the components of a cluster read all their settings, in the factories that separate processes call too', async () => {
  const unread = new Set<string>();
  const started: string[] = [];
  for (const component of components) {
    const create = component.create.bind(component);
    jest.spyOn(component, 'create').mockImplementation((settings, ...rest) => {
      started.push(component.name);
      // Those that need another setting are read only together with it.
      // The settings of the election are read by `connectElected`, before the factory runs.
      for (const { path, name, setting } of keysOf(component))
        if (setting.needs === undefined && !(name in electionSettings)) unread.add(path);
      const get = (values: object, name: string): unknown => {
        unread.delete(`components.${component.name}.${name}`);
        return Reflect.get(values, name);
      };
      return create(new Proxy(settings, { get }) as typeof settings, ...rest);
    });
  }
  await (await startHost({ nodes: 1 })).stop();
  jest.restoreAllMocks();
  const withoutRealPods = components.filter(
    ({ name, runsIn = ['cluster'] }) => runsIn.includes('cluster') && name !== 'dns',
  );
  expect(started).toEqual(withoutRealPods.map(({ name }) => name));
  // `inspectHost` and `nodeNamesOf` read these before the factory runs, also in a separate process.
  const ofHost = ['NODE_NAME', 'NODE_IP', 'SERVICE_PROXY', 'OVERLAY'];
  // Simulated pods pull no images.
  const ofPulls = Object.keys(pullSettings).filter((name) => !/PREFER_LOCAL_IMAGES|_BIN_DIR/.test(name));
  expect([...unread].sort()).toEqual([...ofHost, ...ofPulls].map((name) => `components.node-agent.${name}`).sort());
});
