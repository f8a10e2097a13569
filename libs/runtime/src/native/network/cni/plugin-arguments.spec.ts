import { type SandboxConfig } from '../../../container-runtime';
import { capabilityArguments, podArguments } from './plugin-arguments';

const config = {
  pod: { namespace: 'shop', name: 'web-0', uid: 'u1', attempt: 0 },
  annotations: { 'kubernetes.io/ingress-bandwidth': '10M' },
  portMappings: [
    { containerPort: 80, hostPort: 8080, protocol: 'TCP' },
    { containerPort: 53, hostPort: 53, protocol: 'UDP', hostIp: '127.0.0.1' },
  ],
} as unknown as SandboxConfig;

test('plugins are told the host ports and the bandwidth of a pod', () => {
  expect(capabilityArguments(config)).toEqual({
    'io.kubernetes.cri.pod-annotations': config.annotations,
    portMappings: [
      { containerPort: 80, hostPort: 8080, protocol: 'tcp', hostIP: '' },
      { containerPort: 53, hostPort: 53, protocol: 'udp', hostIP: '127.0.0.1' },
    ],
    bandwidth: { ingressRate: 10_000_000, ingressBurst: 4_294_967_295 },
  });
  expect(capabilityArguments({ ...config, annotations: {}, portMappings: [] })).toEqual({});
});

test('plugins are told which pod they connect', () => {
  expect(podArguments('s1', config)).toBe(
    'IgnoreUnknown=1;K8S_POD_NAMESPACE=shop;K8S_POD_NAME=web-0;K8S_POD_INFRA_CONTAINER_ID=s1;K8S_POD_UID=u1',
  );
});
