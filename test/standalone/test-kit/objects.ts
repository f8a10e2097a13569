export function configMap(name: string): object {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: '1' } };
}

/** A workload with one pod of one container, `c`. @param spec further fields, such as `replicas` */
export function workload(kind: string, name: string, annotations: object = {}, spec: object = {}): object {
  const isJob = kind === 'Job';
  const labels = { app: name };
  const pod = { containers: [{ name: 'c', image: 'nginx' }], restartPolicy: isJob ? 'Never' : 'Always' };
  const template = { metadata: { labels, annotations }, spec: pod };
  const selector = isJob ? undefined : { matchLabels: labels };
  return {
    apiVersion: isJob ? 'batch/v1' : 'apps/v1',
    kind,
    metadata: { name },
    spec: { selector, template, ...spec },
  };
}
