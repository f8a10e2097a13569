/** @needs root busybox qemu */
import { writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dockerArchive } from '#images';
import { BUSYBOX, busyboxImage } from '../peers/kubelet/kubelet';
import { eventually } from '../tools/eventually';
import { kubectlPath } from '../tools/kubernetes-clients';
import { unpackRelease } from './release';
import { concernsNestor, listDenials } from './selinux-denials';
import { execute, shell } from './shell';
import { VirtualMachine } from './virtual-machine';

const pod = (name: string, seLinuxOptions: string, storageClass = 'null'): string => `---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: ${name} }
spec: { storageClassName: ${storageClass}, accessModes: [ReadWriteOnce], resources: { requests: { storage: 64Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name} } }
spec:
  terminationGracePeriodSeconds: 1
  securityContext: { runAsUser: 1000, fsGroup: 1000, seLinuxOptions: ${seLinuxOptions} }
  volumes: [{ name: data, persistentVolumeClaim: { claimName: ${name} } }]
  containers:
    - name: main
      image: ${BUSYBOX}
      imagePullPolicy: Never
      command: [sh, -ec, 'echo ${name} | tee /data/index.html; exec httpd -f -h /data']
      securityContext: { allowPrivilegeEscalation: false }
      volumeMounts: [{ name: data, mountPath: /data }]
`;

jest.setTimeout(30 * 60_000);

describe('a server with SELinux enforcing', () => {
  let machine: VirtualMachine;
  /** The boot runs some of the programs that Nestor runs, such as mount. */
  let denialsOfBoot: number;
  const readDenials = async (): Promise<string[]> =>
    listDenials(await machine.sh('journalctl --no-pager --output cat'));
  const file = (name: string): string => join(machine.logs, name);
  const kubectl = async (args: string): Promise<string> =>
    shell(
      `"$1" --kubeconfig "$2" -s https://${machine.address}:6443 ${args}`,
      await kubectlPath('v36'),
      file('kubeconfig'),
    );
  const ready = (name: string): Promise<string> => kubectl(`wait pod/${name} --for condition=Ready --timeout 5m`);

  async function prepare(root: string): Promise<void> {
    await unpackRelease(root, 'x64');
    await writeFile(join(root, 'root/image.tar'), dockerArchive(busyboxImage()));
    await execute('chroot', root, 'setfiles', '-m', '-F', '/etc/selinux/default/contexts/files/file_contexts', '/');
  }

  beforeAll(async () => {
    machine = await VirtualMachine.boot({ image: 'selinux', index: 1, kernelArguments: ['security=selinux'], prepare });
    denialsOfBoot = (await readDenials()).length;
    // As in docs/reference/runtimes.md, but without -P, which takes minutes in emulation. Hardened hosts also have this umask.
    await machine.sh(`setsebool allow_execmem on; umask 077
      nestor server check
      nestor server init --address ${machine.address} --firewall --overlay wireguard --replicated-volumes 1Gi
      nestor image load /root/image.tar`);
    await machine.download('/var/lib/nestor/kubeconfig', file('kubeconfig'));
    writeFileSync(file('pods.yaml'), pod('empty', '{}') + pod('level', "{ level: 's0:c1,c2' }", 'replicated'));
    await kubectl(`create --validate=false -f ${file('pods.yaml')}`);
  });
  afterAll(() => machine.destroy());

  it.each([
    ['empty options and a local volume', 'empty'],
    ['only a level and a replicated volume', 'level'],
  ])('runs a pod with %s', async (_, name) => {
    await ready(name);
    await eventually(async () => expect(await kubectl(`logs ${name}`)).toBe(`${name}\n`));
    expect(await kubectl(`exec ${name} -- cat /data/index.html`)).toBe(`${name}\n`);
  });

  it('warns only about options that are not empty', async () => {
    await Promise.all([ready('empty'), ready('level')]);
    const query = 'get events --field-selector reason=UnsupportedField -o jsonpath={..involvedObject.name}';
    expect(await kubectl(query)).toBe('level');
  });

  it('reaches a Service by its name', async () => {
    await kubectl('expose pod empty --port 80');
    const request = 'exec level -- timeout 20 wget -qO- http://empty.default.svc.cluster.local';
    expect(await eventually(() => kubectl(request), 120_000)).toBe('empty\n');
  });

  it('runs the server in the context that its unit names', async () => {
    const context = await machine.sh(
      'cat /proc/$(systemctl show --property MainPID --value nestor-server)/attr/current',
    );
    expect(context).toMatch(/^unconfined_u:unconfined_r:unconfined_t:/);
  });

  it('is healthy, and the policy denies its programs nothing', async () => {
    // With one server, the replicated volume lacks a standby.
    await kubectl('delete pod/level pvc/level --timeout 3m');
    await machine.waitUntilHealthy();
    expect(await machine.sh('getenforce')).toBe('Enforcing\n');
    expect((await readDenials()).slice(denialsOfBoot).filter(concernsNestor)).toEqual([]);
  });
});
