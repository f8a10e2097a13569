/** @needs root nats dockerd postgres */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(4 * START_MS);

/** A pod that writes a random word into its volume, and prints it. */
const notes = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: notes }
spec:
  containers:
    - name: main
      image: nestor.local/node
      command: [node, -e, "fs.writeFileSync('/data/note', 'kept'); console.log('note written'); setInterval(() => {}, 1e6)"]
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: notes } }]
`;

describe('nestor server', () => {
  let lab: ServersLab;
  afterEach(() => lab?.destroy());
  const members = async (): Promise<number> =>
    (await lab.sh('host1', 'nestor store member list')).trim().split('\n').length - 1;

  it('grows to five servers and shrinks to one, and loses no write', async () => {
    lab = await ServersLab.create(5);
    const token = await lab.init('host1', '--runtime fake');
    const writer = lab.start(
      'host1',
      'i=0; until [ -e /run/enough ]; do kubectl create configmap c$((i+=1)) -o name; sleep 0.3; done',
    );
    for (const host of lab.hosts.slice(1)) await lab.join(host, token);
    expect(await members()).toBe(5);
    await lab.waitUntilHealthy('host5');
    for (const host of lab.hosts.slice(1)) await lab.sh(host, 'nestor server leave');
    await lab.sh('host1', 'touch /run/enough');
    expect([await writer.exitCode, writer.output]).toEqual([0, writer.stdout]);
    const stored = (await lab.sh('host1', 'kubectl get configmaps -o name')).split('\n');
    expect(stored).toEqual(expect.arrayContaining(writer.stdout.split('\n')));
    expect(await members()).toBe(1);
  });

  it('rolls back a join that fails after its member has got a vote', async () => {
    lab = await ServersLab.create(2);
    const token = await lab.init('host1', '--runtime fake');
    const joining = lab.start('host2', `exec nestor server join ${token} --foreground`);
    await joining.printed(/waiting for: (controllers|node)/);
    await lab.sh('host2', 'mkdir -p /var/lib/nestor/nodes/host2/local-volumes/moved-in');
    expect(await joining.stop('SIGINT')).toBe(1);
    expect(joining.output).toContain('All changes were rolled back.');
    expect(joining.output).toContain('kept the local volumes moved-in');
    expect(await lab.sh('host2', 'cd /var/lib/nestor; ls . nodes/host2/*')).toBe(
      '.:\nnodes\n\nnodes/host2/local-volumes:\nmoved-in\n',
    );
    expect(await members()).toBe(1);
    expect(await lab.sh('host1', 'kubectl get nodes -o name')).toBe('node/host1\n');

    const expired = await lab.sh('host1', 'nestor server token --ttl 1s');
    await eventually(async () => {
      await expect(lab.sh('host2', `${expired.trim()} --node-name host1`)).rejects.toThrow('the token expired at');
    });
  });

  it('turns a cluster of nestor up into the first server, with its pods, volumes and keys', async () => {
    lab = await ServersLab.create(2);
    const manifest = join(lab.directory, 'notes.yaml');
    writeFileSync(manifest, notes);
    const up = 'nestor up --detach --runtime native --data-dir /var/lib/nestor';
    await lab.sh(
      'host1',
      `KUBECONFIG= ${up}; cp $KUBECONFIG /run/old-kubeconfig; kubectl apply -f ${manifest} -f examples/hello
       kubectl wait --for=condition=Ready pod/notes --timeout 100s; kubectl rollout status deployment/hello`,
    );
    const processes = (): Promise<string> => lab.sh('host1', "pgrep -f '^node (-e fs|/app/server.js)'");
    const before = await processes();
    await expect(lab.init('host1')).rejects.toThrow('it is running');
    await lab.sh('host1', 'nestor down --data-dir /var/lib/nestor');

    await lab.join('host2', await lab.init('host1'));
    const read = `kubectl --kubeconfig /run/old-kubeconfig exec notes -- node -p "fs.readFileSync('/data/note', 'utf8')"`;
    expect(await eventually(() => lab.sh('host1', read))).toBe('kept\n');
    expect(await eventually(() => lab.sh('host2', 'curl -sS -m 2 http://10.0.0.12:30080'))).toContain('Hello from');
    expect(await processes()).toBe(before);
    await expect(lab.sh('host1', 'nestor up --data-dir /var/lib/nestor')).rejects.toThrow('belongs to a server');
    await expect(lab.sh('host1', 'nestor server leave')).rejects.toThrow('has the data of local volumes');
  });

  it('gives the pods of a replaced server no empty volume, and their data from a backup', async () => {
    lab = await ServersLab.create(3);
    const [manifest, key] = [join(lab.directory, 'notes.yaml'), join(lab.directory, 'key')];
    const pod = notes
      .replace('spec:\n  containers', 'spec:\n  nodeSelector: { kubernetes.io/hostname: host3 }\n  containers')
      .replace("fs.writeFileSync('/data/note', 'kept')", "fs.appendFileSync('/data/note', '+')");
    writeFileSync(manifest, pod);
    writeFileSync(key, 'the key of this cluster');
    writeFileSync(`${key}.yaml`, `backupKeyFile: ${key}\nbackupLocation: ${lab.directory}/backups`);
    const start = `kubectl apply -f ${manifest}`;
    const read = `kubectl exec notes -- node -p "fs.readFileSync('/data/note', 'utf8')"`;
    await lab.formCluster(`--config ${key}.yaml`);
    await lab.sh('host1', start);
    await eventually(async () => expect(await lab.sh('host1', read)).toBe('+\n'), START_MS);
    const { url } = JSON.parse(await lab.sh('host1', 'nestor server backup -o json')) as { url: string };

    await lab.reinstall('host3');
    expect(await lab.sh('host1', 'nestor server remove host3')).toContain('local volumes of default/notes');
    await lab.sh('host1', 'kubectl delete pod notes --force --ignore-not-found');
    await lab.join('host3', /nestor1:\S+/.exec(await lab.sh('host1', 'nestor server token'))![0]);
    await lab.sh('host1', start);
    const events = 'kubectl get events --field-selector reason=FailedMount';
    await eventually(async () => expect(await lab.sh('host1', events)).toContain('local-volumes/pvc-'), START_MS);

    const manual = readFileSync(join(__dirname, '../../docs/operate/backups.md'), 'utf8');
    const [command] = /^sudo nestor server backup restore BACKUP --node host2$/m.exec(manual)!;
    await lab.sh('host3', command.replace('host2', 'host3').replace('BACKUP', url));
    await eventually(async () => expect(await lab.sh('host1', read)).toBe('++\n'), START_MS);
  });

  it('runs pods on Docker, across machines, and cleans the engine of a server that leaves', async () => {
    lab = await ServersLab.create(2);
    await Promise.all(lab.hosts.map((host) => lab.startDocker(host)));
    await lab.formCluster('--runtime docker');
    const pod = JSON.stringify({ spec: { nodeName: 'host2', terminationGracePeriodSeconds: 1 } });
    await lab.sh(
      'host1',
      `kubectl cordon host2; kubectl apply -f examples/hello; kubectl rollout status deployment/hello
       kubectl run idle --image nestor.local/node --overrides '${pod}' --command -- node -e 'setInterval(Date, 1e6)'
       kubectl wait --for=condition=Ready pod/idle --timeout 100s`,
    );
    const script = "fetch('http://hello').then((response) => response.text()).then(console.log)";
    await eventually(async () => {
      expect(await lab.sh('host1', `kubectl exec idle -- node -e "${script}"`)).toContain('Hello from');
    });
    expect(await lab.sh('host2', 'docker ps')).toContain('idle');
    await lab.waitUntilHealthy('host2');

    await lab.sh('host2', 'nestor server leave');
    expect(await lab.sh('host2', 'docker ps --all --quiet')).toBe('');
  });

  it('starts logs and dashboard on request, and returns after a crash of its machine', async () => {
    lab = await ServersLab.create(1);
    await lab.init('host1', '--ingress');
    await lab.sh('host1', 'kubectl apply -f examples/hello; kubectl rollout status deployment/hello');
    await eventually(async () => expect(await lab.sh('host1', 'nestor logs listening')).toContain('listening on 8080'));
    expect(await lab.sh('host1', 'nestor dashboard --url')).toContain('https://localhost:8443/login#code=');

    await lab.crash('host1');
    await lab.boot('host1');
    await expect(lab.sh('host1', 'nestor status')).rejects.toThrow('10.0.0.11:9345 does not respond');
    lab.startServer('host1');
    await eventually(
      async () => expect(await lab.sh('host1', 'nestor status')).toMatch(/^ingress +ready\nlogs +ready$/m),
      START_MS,
    );
    await eventually(() => lab.sh('host1', 'curl -sS -m 2 http://10.0.0.11:30080'), START_MS);
  });
});
