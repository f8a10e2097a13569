/** @needs root nats busybox kubelet qemu alone */
import { describeComparison } from '../peers/kubelet/differential-comparison';
import { eventually } from '../tools/eventually';
import { VirtualDifferentialLab } from './kubelet-lab';

jest.setTimeout(40 * 60_000);

describe('a node beside a kubelet, with cgroups v2 and systemd', () => {
  let lab: VirtualDifferentialLab;
  const kubectl = (args: string): Promise<string> => lab.sh(`kubectl -n ${lab.nodes.nestor} ${args}`);

  beforeAll(async () => {
    lab = await VirtualDifferentialLab.boot();
  });
  afterAll(() => lab.destroy());

  describeComparison(() => lab);

  it('keeps the limits of pods when systemd reloads', async () => {
    await lab.worker.sh('systemctl daemon-reload; systemctl daemon-reexec');
    const limits = await kubectl('exec observed -- cat /sys/fs/cgroup/cpu.max /sys/fs/cgroup/memory.max');
    expect(limits).toBe('50000 100000\n67108864\n');
  });

  it('never swaps the files of a Secret', async () => {
    expect(await kubectl('exec observed -- grep /v/secret /proc/mounts')).toContain('noswap');
  });

  it('reports the CPU shares of a container after a resize', async () => {
    const patch = { spec: { containers: [{ name: 'main', resources: { requests: { cpu: '500m' } } }] } };
    await kubectl(`patch pod observed --subresource resize -p '${JSON.stringify(patch)}'`);
    await eventually(async () => {
      const metrics = await lab.read(`nodes/${lab.nodes.nestor}/proxy/metrics/cadvisor`);
      expect(/^container_spec_cpu_shares.*"main".*"observed".*\} (\d+)/m.exec(metrics)?.[1]).toBe('512');
    }, 90_000);
    expect(await kubectl('exec observed -- cat /sys/fs/cgroup/cpu.weight')).toMatch(/^(20|59)\n/);
  });

  it("keeps the host's AppArmor profiles from the programs of a container", async () => {
    await lab.worker.sh("echo 'profile of-host /tmp/cat { /tmp/cat mr, }' | apparmor_parser --replace");
    const command = "sh -c 'cp /bin/busybox /tmp/cat; /tmp/cat /etc/group'";
    expect(await kubectl(`exec chatty -- ${command}`)).toContain('wheel');
    // The profile does apply in a privileged container.
    await expect(kubectl(`exec agent -- ${command}`)).rejects.toThrow('exit code');
  });
});
