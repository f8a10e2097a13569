import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Container, type PodSpec, type Volume } from '#api';
import { BUSYBOX, busyboxImage } from './kubelet';

export interface PodCase {
  readonly spec: PodSpec;
  /** The pod is compared once a line of its status or events matches. */
  readonly until: RegExp;
}

const ODD_IMAGE = 'localhost/odd:1';
const oddConfig = { User: 'app', WorkingDir: '/work', Env: ['PATH=/bin', 'A=image'], Volumes: { '/v/own': {} } };
export const images = [busyboxImage(), busyboxImage(ODD_IMAGE, oddConfig)];

export const objects = [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'map' }, data: { a: '1', '2-b.c': 'x y' } },
  { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'secret' }, stringData: { key: 'value' } },
];

/** `$$` is the escape for `$` in a command. */
const inside = readFileSync(join(__dirname, 'differential-inside.sh'), 'utf8').replaceAll('$', () => '$$');
const idle = 'exec sleep 3600';
const ended = /^status.phase (Succeeded|Failed)/;
const ready = /^status.conditions.Ready.status True/;
const stuck = /waiting.reason (?!ContainerCreating|PodInitializing)|^event Warning Failed(Mount|CreatePodSandBox)/;

function shell(script: string, more: Partial<Container> = {}): Container {
  return { name: 'main', image: BUSYBOX, imagePullPolicy: 'Never', command: ['sh', '-c', script], ...more };
}

function pod(until: RegExp, script: string, main: Partial<Container> = {}, spec: Partial<PodSpec> = {}): PodCase {
  const defaults = { restartPolicy: 'Never', terminationGracePeriodSeconds: 1 };
  return { until, spec: { ...defaults, containers: [shell(script, main)], ...spec } };
}

const looks = (main?: Partial<Container>, spec?: Partial<PodSpec>): PodCase => pod(ended, inside, main, spec);
const refused = (main?: Partial<Container>, spec?: Partial<PodSpec>): PodCase => pod(stuck, idle, main, spec);
const refusedVolume = (source: Omit<Volume, 'name'>, mount = {}, main = {}): PodCase =>
  refused(
    { volumeMounts: [{ name: 'v', mountPath: '/v', ...mount }], ...main },
    { volumes: [{ name: 'v', ...source }] },
  );
const field = (name: string, fieldPath: string) => ({ name, valueFrom: { fieldRef: { fieldPath } } });
const run = (script: string) => ({ exec: { command: ['sh', '-c', script] } });

const limits = { cpu: '500m', memory: '64Mi' };
const resources = { requests: { cpu: '10m', memory: '32Mi' }, limits };
const privileged = { securityContext: { privileged: true } };
const volumes: Volume[] = [
  { name: 'map', configMap: { name: 'map', items: [{ key: 'a', path: 'deep/a', mode: 0o500 }] } },
  { name: 'secret', secret: { secretName: 'secret', defaultMode: 0o400 } },
  { name: 'optional', secret: { secretName: 'absent', optional: true } },
  { name: 'about', downwardAPI: { items: [{ path: 'notes', fieldRef: { fieldPath: 'metadata.annotations' } }] } },
  { name: 'scratch', emptyDir: {} },
  { name: 'memory', emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } },
  { name: 'host', hostPath: { path: '/var/lib/made', type: 'DirectoryOrCreate' } },
];
const volumeMounts = [
  ...volumes.map(({ name }) => ({ name, mountPath: `/v/${name}` })),
  { name: 'secret', mountPath: '/v/key', subPath: 'key' },
  { name: 'scratch', mountPath: '/v/part', subPath: 'new/part' },
];
const hostMounts = [
  { name: 'root', mountPath: '/host', mountPropagation: 'HostToContainer' },
  { name: 'logs', mountPath: '/var/log' },
  { name: 'kubelet', mountPath: '/var/lib/kubelet', mountPropagation: 'Bidirectional' },
];

export const cases: Readonly<Record<string, PodCase>> = {
  // What a container sees.
  plain: looks(),
  image: looks({ image: ODD_IMAGE }),
  terminal: looks({ tty: true, stdin: true }),
  privileged: looks(privileged),
  guaranteed: looks({ resources: { limits: { ...limits, cpu: '100m' } } }),
  volumes: looks({ volumeMounts, resources }, { volumes }),
  'unknown-user': looks({ workingDir: '/new/directory', securityContext: { runAsUser: 4242 } }),
  'host-namespaces': looks({}, { hostNetwork: true, hostPID: true, hostIPC: true }),
  'fs-group': looks(
    { volumeMounts },
    { volumes, securityContext: { runAsUser: 1000, runAsGroup: 7, fsGroup: 2000, supplementalGroups: [3000] } },
  ),
  hardened: looks({
    securityContext: {
      runAsUser: 1000,
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'], add: ['NET_BIND_SERVICE'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
  }),
  names: looks(
    {
      envFrom: [{ configMapRef: { name: 'map' } }, { prefix: 'S_', secretRef: { name: 'secret' } }],
      env: [field('IPS', 'status.podIPs'), field('HOST', 'status.hostIP'), { name: 'X', value: '$(a) $(no) $$(a)' }],
    },
    {
      hostname: 'one',
      subdomain: 'all',
      setHostnameAsFQDN: true,
      hostAliases: [{ ip: '192.0.2.1', hostnames: ['a', 'b'] }],
      dnsConfig: { searches: ['example.test'], options: [{ name: 'ndots', value: '2' }] },
      securityContext: { sysctls: [{ name: 'net.ipv4.ip_local_port_range', value: '2000 3000' }] },
    },
  ),
  'odd-settings': looks(
    {
      env: [
        { name: 'HOME', value: '' },
        { name: 'A', value: '1' },
        { name: 'A', value: '$(A)2' },
        { name: 'HOSTNAME', value: 'own' },
      ],
      terminationMessagePath: '/v/end',
      securityContext: { runAsGroup: 5, capabilities: { add: ['sys_time'], drop: ['KILL'] } },
      volumeMounts: [
        { name: 'secret', mountPath: '/etc/hosts', subPath: 'key' },
        { name: 'map', mountPath: 'v/relative/' },
      ],
    },
    { volumes, dnsPolicy: 'Default', enableServiceLinks: false, automountServiceAccountToken: false },
  ),
  'capability-prefix': pod(ended, 'grep CapEff /proc/self/status', {
    securityContext: { capabilities: { drop: ['CAP_CHOWN'] } },
  }),
  'host-port': pod(
    ended,
    'nc -l -p 80 -e netstat -tn & until nc $HOST 8080 </dev/null >/tmp/out 2>&1; do sleep 1; done; grep -o ":80 .*:" /tmp/out',
    { env: [field('HOST', 'status.hostIP')], ports: [{ containerPort: 80, hostPort: 8080 }] },
  ),
  'shared-processes': pod(ended, 'ps -o pid,args | head -2', {}, { shareProcessNamespace: true }),
  network: pod(ended, 'ls /sys/class/net; grep -H . /sys/class/net/eth0/mtu; ip route'),
  // Prints the source address and the headers of a probe.
  probed: pod(
    ready,
    `mkdir -p /tmp/cgi-bin; cd /tmp; printf '#!/bin/sh\nenv | grep -E "^(HTTP_|REMOTE_ADDR)" >/proc/1/fd/1; echo' >cgi-bin/a
     chmod +x cgi-bin/a; exec httpd -f -p 0.0.0.0:80`,
    { readinessProbe: { httpGet: { port: 80, path: '/cgi-bin/a' }, initialDelaySeconds: 5, timeoutSeconds: 20 } },
  ),

  // How a pod ends.
  message: pod(ended, 'seq 2000 >/dev/termination-log; exit 3'),
  'message-from-log': pod(ended, 'seq 100; exit 1', { terminationMessagePolicy: 'FallbackToLogsOnError' }),
  'out-of-memory': pod(ended, 'sleep 5; exec tail /dev/zero', { resources }),
  'no-program': pod(ended, '', { command: ['absent'] }),
  'not-executable': pod(ended, '', { command: ['/etc/passwd'] }),
  'init-fails': pod(ended, idle, {}, { initContainers: [shell('exit 2', { name: 'init' })] }),
  sidecar: pod(ended, 'true', {}, { initContainers: [shell(idle, { name: 'side', restartPolicy: 'Always' })] }),
  'hook-fails': pod(ended, idle, { lifecycle: { postStart: run('echo no; exit 1') } }),
  'not-alive': pod(
    ended,
    idle,
    {
      livenessProbe: { ...run('echo no; exit 1'), failureThreshold: 1, timeoutSeconds: 20 },
      lifecycle: { preStop: run('exit 1') },
    },
    { terminationGracePeriodSeconds: 20 },
  ),
  deadline: pod(/terminated.exitCode/, idle, {}, { activeDeadlineSeconds: 90 }),
  'exec-probe-variables': pod(ready, idle, {
    env: [{ name: 'A', value: 'a' }],
    readinessProbe: { exec: { command: ['test', '$(A)', '=', 'a'] }, timeoutSeconds: 20 },
  }),
  'closed-port': pod(/Unhealthy/, idle, { readinessProbe: { httpGet: { port: 80 }, timeoutSeconds: 20 } }),
  'unknown-port': pod(/Unhealthy/, idle, { readinessProbe: { tcpSocket: { port: 'absent' } } }),
  'never-starts': pod(/Unhealthy/, idle, {
    startupProbe: { ...run('exit 1'), failureThreshold: 999, timeoutSeconds: 20 },
  }),
  initializing: pod(/init.state.running/, idle, {}, { initContainers: [shell(idle, { name: 'init' })] }),
  retried: pod(
    ended,
    '! mkdir /v/once',
    { volumeMounts: [{ name: 'scratch', mountPath: '/v' }] },
    { volumes, restartPolicy: 'OnFailure' },
  ),
  'readiness-gate': pod(/ContainersReady.status True/, idle, {}, { readinessGates: [{ conditionType: 'a.test/b' }] }),
  'unused-volume': pod(
    /Succeeded|FailedMount/,
    'true',
    {},
    { volumes: [{ name: 'v', secret: { secretName: 'absent' } }] },
  ),

  // Pods that must be refused.
  'too-large': pod(ended, idle, { resources: { requests: { cpu: '1000' } } }),
  // A kubelet ignores an extended resource that its node does not list.
  'unknown-resource': pod(/^status.conditions.Ready.status True/, idle, {
    resources: { requests: { 'example.test/card': '1' }, limits: { 'example.test/card': '1' } },
  }),
  'other-node': pod(ended, idle, {}, { nodeSelector: { absent: 'label' } }),
  windows: pod(/Failed|Running/, idle, {}, { os: { name: 'windows' } }),
  'unsafe-sysctl': pod(ended, idle, {}, { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '1000' }] } }),
  'no-image': refused({ image: 'localhost/absent:1' }),
  'invalid-image': refused({ image: 'localhost/UPPER:1' }),
  'no-command': refused({ command: [] }),
  'no-key': refused({ env: [{ name: 'A', valueFrom: { secretKeyRef: { name: 'secret', key: 'absent' } } }] }),
  root: refused({ securityContext: { runAsNonRoot: true } }),
  'named-user': refused({ image: ODD_IMAGE, securityContext: { runAsNonRoot: true } }),
  'no-profile': refused({ securityContext: { seccompProfile: { type: 'Localhost', localhostProfile: 'absent' } } }),
  'long-name': refused({}, { hostname: 'a'.repeat(60), subdomain: 'all', setHostnameAsFQDN: true }),
  'no-map': refusedVolume({ configMap: { name: 'absent' } }),
  'no-item': refusedVolume({ configMap: { name: 'map', items: [{ key: 'absent', path: 'a' }] } }),
  'wrong-type': refusedVolume({ hostPath: { path: '/var/lib', type: 'File' } }),
  'no-variable': refusedVolume({ emptyDir: {} }, { subPathExpr: '$(ABSENT)' }),
  'not-shared': refusedVolume(
    { hostPath: { path: '/run/private' } },
    { mountPropagation: 'Bidirectional' },
    privileged,
  ),
  'not-a-slave': {
    ...refusedVolume({ hostPath: { path: '/run/private' } }, { mountPropagation: 'HostToContainer' }),
    until: /Running|CreateContainerError/,
  },

  // `agent` looks at the other two with differential-host.sh. The test finds their shells by the comments.
  observed: pod(
    ready,
    `printf a; sleep 1; echo b; printf '%040000d\n' 0; sleep 1; echo error >&2; touch /done; ${idle}`,
    { volumeMounts, resources, readinessProbe: { ...run('until [ -e /done ]; do sleep 1; done'), timeoutSeconds: 60 } },
    { volumes },
  ),
  chatty: pod(ready, 'sleep 3600 & wait # chatty'),
  agent: pod(
    ready,
    'sleep 3600 & wait # agent',
    { ...privileged, volumeMounts: hostMounts },
    {
      hostPID: true,
      volumes: hostMounts.map(({ name, mountPath }) => ({
        name,
        hostPath: { path: name === 'root' ? '/' : mountPath },
      })),
    },
  ),
};
