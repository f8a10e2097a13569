import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverDirectory } from '#cluster';
import { ClusterConfig } from '../../../../composition';
import { type LocalServer } from '../local-server';
import { planFirewall } from './rules';

const outputs = {
  sshd: 'listenaddress [::]:2201',
  systemctl: `LISTEN UNIT ACTIVATES
[::]:2202      ssh.socket        ssh.service
0.0.0.0:2203   sshd.socket       -
[::]:9090      cockpit.socket    cockpit.service
vsock::2299    sshd-vsock.socket -`,
  ss: `LISTEN 0 128 [fd00::1]:2204 [::]:* users:(("dropbear",pid=7,fd=3))
LISTEN 0 128 127.0.0.1:6010 0.0.0.0:* users:(("sshd",pid=8,fd=3))`,
  wg: 'office\t51000',
};

(process.platform === 'win32' ? describe.skip : describe)('the firewall', () => {
  it("leaves the ports of SSH and of the administrator's WireGuard open", async () => {
    const folder = mkdtempSync(join(tmpdir(), 'nestor-firewall-'));
    for (const [name, text] of Object.entries(outputs))
      writeFileSync(join(folder, name), `#!/bin/sh\necho '${text}'`, { mode: 0o755 });
    Object.assign(process.env, { PATH: folder, SSH_CONNECTION: '' });
    const local = {
      directory: serverDirectory(folder),
      self: { name: 'one', address: '192.0.2.1' },
      config: new ClusterConfig(new Map()),
      plan: { clusterCidr: '10.244.0.0/16' },
    } as LocalServer;
    const { publicPorts } = await planFirewall(local, []).finally(() => rmSync(folder, { recursive: true }));
    expect(publicPorts.flatMap(({ ports }) => ports.map(Number))).toEqual([22, 2201, 2202, 2203, 2204, 6443, 51_000]);
  });
});
