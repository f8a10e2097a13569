import { type Container, type PodSpec } from '#api';

/** A Deployment whose pods have the label `app: <name>`. */
export function deployment(
  name: string,
  container: Partial<Container> = {},
  pod: Partial<PodSpec> & { replicas?: number; annotations?: Record<string, string> } = {},
): object {
  const { replicas = 1, annotations, ...spec } = pod;
  const labels = { app: name };
  const template = {
    metadata: { labels, annotations },
    spec: { ...spec, containers: [{ name: 'main', image: 'app:1', ...container }] },
  };
  return object('apps/v1', 'Deployment', name, { spec: { replicas, selector: { matchLabels: labels }, template } });
}

export function object(apiVersion: string, kind: string, name: string, fields: object = {}): object {
  return { apiVersion, kind, metadata: { name }, ...fields };
}

export function service(name: string, spec: object = {}): object {
  return object('v1', 'Service', name, { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec } });
}

export function ingress(host: string, backend: string, port = 80, spec: object = {}): object {
  const path = { path: '/cart', pathType: 'Prefix', backend: { service: { name: backend, port: { number: port } } } };
  return object('networking.k8s.io/v1', 'Ingress', 'front', {
    spec: { rules: [{ host, http: { paths: [path] } }], ...spec },
  });
}

export function policy(spec: object): object {
  return object('networking.k8s.io/v1', 'NetworkPolicy', 'strict', { spec: { podSelector: {}, ...spec } });
}

export function claim(spec: object = {}): object {
  return object('v1', 'PersistentVolumeClaim', 'data', {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  });
}

export function job(command: string, spec: object): object {
  const containers = [{ name: 'main', image: 'app:1', command: ['sh', '-c', command] }];
  return object('batch/v1', 'Job', 'work', {
    spec: { ...spec, template: { spec: { restartPolicy: 'Never', containers } } },
  });
}

export function autoscaler(target: string): object {
  const spec = { maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: target } };
  return object('autoscaling/v2', 'HorizontalPodAutoscaler', 'scale', { spec });
}

export function binding(role: string, subject: object): object {
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role };
  return object('rbac.authorization.k8s.io/v1', 'RoleBinding', 'access', { roleRef, subjects: [subject] });
}
