/** @needs root nats sshd sudo wireguard pinned-node */
import { eventually } from '../../tools/eventually';
import { ServersLab, START_MS } from '../servers-lab';
import { type LaptopLine, SshLab, SUDO_PASSWORD } from './ssh-lab';

jest.setTimeout(START_MS);

// The tests build on each other. one-server.spec.ts has the tutorial, with real pods and the slow line.
describe('commands with --ssh', () => {
  let servers: ServersLab;
  let lab: SshLab;
  let line: LaptopLine;
  const init = 'nestor server init --ssh ops@10.0.0.11 --context prod --runtime fake --config settings/cluster.yaml';
  const KEY = 'the key of these backups';

  /** What a command could have changed on an empty machine. */
  const expectUntouched = async (host: string): Promise<void> =>
    expect(await servers.sh(host, 'ls -A /opt /etc/systemd/system; ls /var/lib | grep -E "nestor|apt" || true')).toBe(
      '/etc/systemd/system:\n\n/opt:\n',
    );

  beforeAll(async () => {
    servers = await ServersLab.create(4);
    lab = await SshLab.create(servers);
    await Promise.all([lab.addMachine('host1'), lab.addMachine('host2', false), lab.addMachine('host3')]);
    line = await lab.slowDown('10.0.0.11', [22], 'roundTripMs=0', 'megabitsPerSecond=10000');
    await lab.sh(`mkdir settings; echo ${KEY} >settings/key; echo 'backupKeyFile: key' >settings/cluster.yaml`);
  });
  afterAll(() => servers?.destroy());

  it.each([
    ['an unknown host key', 'root@10.0.0.12', 'does not know the host key'],
    ['a refused login', 'stranger@10.0.0.11', 'has refused the login of the user stranger'],
    ['a closed port', 'root@10.0.0.11:23', 'cannot connect to root@10.0.0.11:23'],
    ['a password for sudo without a terminal', 'careful@10.0.0.11', 'asks for a password, and there is no terminal'],
    ['an option of ssh in place of a machine', '-oProxyCommand=false', 'names no machine'],
  ])('explains %s, and changes nothing', async (_, destination, message) => {
    await expect(lab.sh(`nestor server init --ssh=${destination} --yes`)).rejects.toThrow(message);
    await Promise.all(['host1', 'host2'].map(expectUntouched));
  });

  it('refuses another architecture, and changes nothing', async () => {
    const uname = '/usr/local/sbin/uname';
    await servers.sh('host3', `echo '[ $1 = -m ] && echo riscv64 || echo Linux' >${uname}; chmod +x ${uname}`);
    await expect(lab.sh('nestor server init --ssh root@10.0.0.13 --yes')).rejects.toThrow('architecture riscv64');
    await servers.sh('host3', `rm ${uname}`);
    await expectUntouched('host3');
  });

  it('shows the packages, and changes nothing without a yes', async () => {
    await expect(lab.sh(`echo no | ${init}`)).rejects.toThrow(
      /installs the packages nats-server, nftables\n[^]*not confirmed/,
    );
    await expectUntouched('host1');
  });

  it('goes on when the laptop is gone, and shows the result when the command runs again', async () => {
    const first = lab.start(`exec ${init} --yes`);
    await first.printed(/Creating the server/);
    await first.stop('SIGKILL');
    await eventually(() => servers.sh('host1', '/usr/local/bin/nestor status'), START_MS / 2);
    const second = await lab.sh(init);
    expect(second).toMatch(/this command (was started|has been running)[^]*Creating the server[^]*is ready/);
    expect(second).not.toContain('Copying');
    expect(await lab.sh('kubectl --context prod get nodes')).toContain('host1');
    await lab.expectNoJobs('host1');
  });

  it("keeps its own copy of the laptop's file that the settings name", async () => {
    const copy = 'cat $(sed -n "s/^backupKeyFile: //p" /var/lib/nestor/cluster.yaml)';
    expect(await servers.sh('host1', copy)).toBe(`${KEY}\n`);
  });

  it('creates no second user when it runs again, and refuses another init', async () => {
    expect(await lab.sh(init)).toContain('is the server host1 already');
    expect(await lab.sh('nestor user list --context prod')).toMatch(/^NAME.*\nann-host4 +cluster-admin .*\n$/);
    await expect(lab.sh('nestor server init --ssh root@10.0.0.11 --context other')).rejects.toThrow(
      'is a server already',
    );
    await expect(lab.sh('nestor server init --ssh root@10.0.0.13 --context prod')).rejects.toThrow(
      'for another cluster',
    );
    await expectUntouched('host3');
  });

  it('asks for the password of sudo on a terminal, and does not show it', async () => {
    const status = `script -qec 'nestor status --ssh careful@10.0.0.11' /dev/null >typed`;
    const type = (text: string, prompts: number): string =>
      `until [ $(grep -c 'Password for sudo' typed) -ge ${prompts} ]; do sleep 0.1; done; echo '${text}'`;
    const output = await lab.sh(`: >typed; { ${type('wrong', 1)}; ${type(SUDO_PASSWORD, 2)}; } | ${status}; cat typed`);
    expect(output).toContain('host1');
    expect(output).not.toContain(SUDO_PASSWORD);
  });

  it('shows no argument in a command line on the machine, and prints each line once although the connection breaks', async () => {
    const secret = 'hunter2-0a1b2c';
    const watcher = servers.start('host1', `exec sh -c 'while sleep 0.1; do ps -eo args; done'`);
    const command = lab.start(`exec nestor server config set tlsSan=${secret}.example --ssh ops@10.0.0.11`);
    await command.printed(/Restarting/);
    await line.send('reset');
    expect(await command.exitCode).toBe(0);
    await watcher.stop();
    expect(command.output).toMatch(/has broken; connecting again[^]*All servers have the new settings/);
    expect(command.output.match(/Restarting/g)).toHaveLength(1);
    expect(watcher.output).toContain('remote command');
    expect(watcher.output).not.toContain(secret);
  });

  it('joins a worker through a jump host of the ssh configuration', async () => {
    await lab.acceptHostKey('10.0.0.12');
    await lab.sh(`printf 'Host worker\\n HostName 10.0.0.12\\n User ops\\n ProxyJump guest@10.0.0.13\\n' >.ssh/config`);
    expect(await lab.sh('nestor node join --ssh worker --context prod --yes')).toContain('has joined the cluster');
    expect(await lab.sh('kubectl --context prod get nodes')).toMatch(/host2 +Ready/);
    await expect(lab.sh('nestor server join --ssh worker --context prod')).rejects.toThrow('is a worker already');
    await expect(lab.sh('nestor status --ssh worker')).rejects.toThrow('is a worker; give --ssh a server');
    expect(await lab.sh('nestor store status --ssh ops@10.0.0.11')).toContain('10.0.0.11:2379');
  });

  it('installs the same build on all machines before it restarts them, and goes back if it cannot', async () => {
    const markOld = 'echo old >/opt/nestor/.archive-sha256';
    const digests = (): Promise<string[]> =>
      Promise.all(['host1', 'host2'].map((host) => servers.sh(host, 'cat /opt/nestor/.archive-sha256')));
    const current = await digests();
    await Promise.all(['host1', 'host2'].map((host) => servers.sh(host, markOld)));
    // The backup cannot be written.
    await servers.sh('host1', 'touch /var/lib/nestor-backups');
    await expect(lab.sh('nestor upgrade --ssh ops@10.0.0.11')).rejects.toThrow('previous version installed again');
    expect(await digests()).toEqual(['old\n', 'old\n']);
    await servers.sh('host1', 'rm /var/lib/nestor-backups');
    const output = await lab.sh('nestor upgrade --ssh ops@10.0.0.11');
    expect(output).toMatch(/Restarting host1[^]*Restarting host2[^]*All servers run/);
    expect(output).not.toContain('Copying');
    expect(await digests()).toEqual(current);
    expect(await servers.sh('host2', 'ls -A /opt')).toBe('nestor\n');
  });

  it('saves a support bundle on the laptop', async () => {
    expect(await lab.sh('nestor support-bundle --ssh ops@10.0.0.11 -o bundle.tar.gz')).toContain(
      '/laptop/bundle.tar.gz',
    );
    expect(await lab.sh('tar -tzf bundle.tar.gz')).toContain('nestor-support');
  });

  it('resets a worker that runs, after a question', async () => {
    await expect(lab.sh('nestor node reset --ssh worker </dev/null')).rejects.toThrow('not confirmed');
    const output = await lab.sh('echo yes | nestor node reset --ssh worker');
    expect(await lab.sh(/kubectl .* delete node .*/.exec(output)![0])).toContain('"host2" deleted');
    expect(await lab.sh('cat .kube/config')).not.toContain('host2');
    expect(await servers.sh('host2', 'ls /etc/systemd/system')).toBe('');
  });

  it('restores a backup and its key from the laptop onto an empty machine, and moves the context there', async () => {
    await lab.sh('kubectl --context prod create configmap kept');
    const [backup] = /\/var\/lib\/nestor-backups\/\S+\.enc/.exec(
      await lab.sh('nestor server backup --ssh ops@10.0.0.11'),
    )!;
    await lab.sh(`ssh root@10.0.0.11 cat ${backup} >saved.tar.enc`);
    const read = `nestor server backup read ${backup} --key-file settings/key --ssh ops@10.0.0.11`;
    expect(await lab.sh(`${read} | sha256sum`)).toBe(
      await lab.sh('nestor server backup read saved.tar.enc --key-file settings/key | sha256sum'),
    );
    await servers.crash('host1');
    for (const command of ['status', 'why'])
      await expect(lab.sh(`nestor ${command} --context prod`)).rejects.toThrow(
        'run: nestor status --ssh ops@10.0.0.11',
      );
    const restore =
      'nestor server restore saved.tar.enc --key-file settings/key --ssh root@10.0.0.13 --context prod --yes';
    expect(await lab.sh(`${restore} --dry-run`)).toMatch(
      /nats-server, for servers, is not installed[^]*This restores the cluster/,
    );
    expect(await servers.sh('host3', 'ls -A /opt; ls /var/lib | grep -E "nestor|apt" || true')).toBe('');
    await lab.sh(restore);
    expect(await lab.sh(restore)).toContain('has restored this machine already');
    expect(await lab.sh('kubectl --context prod get configmap/kept nodes/host1 -o wide')).toMatch(/kept[^]*10.0.0.13/);
    expect(await servers.sh('host3', 'ls /var/lib')).not.toContain('nestor-uploads');
  });
});
