/** @needs root nats */
import { eventually } from '../../tools/eventually';
import { ServersLab, START_MS } from '../servers-lab';

jest.setTimeout(3 * START_MS);

describe('one server', () => {
  let lab: ServersLab;
  const sh = (command: string): Promise<string> => lab.sh('host1', command);
  const status = (): Promise<string> => sh('nestor status 2>&1 || true');

  beforeAll(async () => {
    lab = await ServersLab.create(2);
    await sh('nestor server init --address 10.0.0.11 --runtime fake');
  });
  afterAll(() => lab?.destroy());

  it.each([
    ['set logLevl=info', 'did you mean logLevel?'],
    ['set logLevel=loud', 'it must be one of'],
    ['set logLevel', 'must have the form key=value'],
    ['unset components', 'is a section'],
    ['set port=7443', 'workers and kubeconfigs would lose the API'],
    ['set backupLocation=here', 'must be an absolute path'],
    ['set alertUrlFile=http://10.0.0.12/hook', 'write the URL into a file'],
    ['set virtualAddress=10.0.0.12', 'another machine has the virtual address'],
  ])('refuses config %s', async (words, message) => {
    await expect(sh(`nestor server config ${words}`)).rejects.toThrow(message);
  });

  it('undoes a setting that has stopped the API, after its command was killed', async () => {
    const killed = lab.start('host1', 'exec nestor server config set components.store.STORE_MAX_REQUEST_BYTES=10');
    await killed.printed(/Restarting/);
    await eventually(async () => expect(await status()).toMatch(/^store +ready[^]*^controllers +not ready/m), START_MS);
    await killed.stop('SIGKILL');
    await sh('nestor server config undo');
    await lab.waitUntilHealthy('host1');
  });

  it('names what the undo of a raised retention deletes, and keeps the retention if the command is run again', async () => {
    const raise = 'nestor server config set components.gateway.AUDIT_LOG_MAXAGE=900';
    const killed = lab.start('host1', `exec ${raise}`);
    await killed.printed(/Restarting/);
    await killed.stop('SIGKILL');
    const namesLogs = /audit logs that are older than 366 days[^]*Nothing was changed/;
    expect(await sh('nestor server config set logLevel=debug --dry-run')).toMatch(namesLogs);
    expect(await sh('nestor server config undo --dry-run')).toMatch(namesLogs);
    expect(await sh(raise)).not.toMatch(/What is deleted|Restarting/);
    await lab.waitUntilHealthy('host1');
  });

  it('upgrades a worker that runs in the foreground', async () => {
    const command = `exec ${(await sh('nestor token create')).trim()}`;
    await expect(lab.sh('host2', `${command} --node-taint a=b`)).rejects.toThrow('must have the form');
    await expect(lab.sh('host2', `${command} --node-label node-role.kubernetes.io/db=`)).rejects.toThrow(
      'is not allowed to set',
    );
    const worker = lab.start('host2', command);
    await eventually(async () => expect(await status()).toMatch(/worker +ready +\d/), START_MS);
    expect(await sh('nestor upgrade --no-backup')).toMatch(/host1 is healthy[^]*host2 is healthy/);
    expect(await worker.stop()).toBe(0);
    expect(await lab.sh('host2', 'ss -Hltn')).toBe('');
  });
});
