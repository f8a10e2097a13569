import { type KubernetesObject } from '../../kubernetes';

export interface Container {
  name: string;
  image?: string;
}

export interface PodSpec {
  nodeName?: string;
  containers: Container[];
  initContainers?: (Container & { restartPolicy?: string })[];
  ephemeralContainers?: Container[];
  volumes?: { name: string; emptyDir?: object }[];
}

export interface PodTemplate {
  metadata?: { labels?: Record<string, string>; annotations?: Record<string, string> };
  spec?: PodSpec;
}

export interface LabelSelector {
  matchLabels?: Record<string, string>;
  matchExpressions?: { key: string; operator: string; values?: string[] }[];
}

/** The fields of workloads and nodes that actions read. Each kind has some of them. */
export interface ActionObject extends KubernetesObject {
  spec?: {
    replicas?: number;
    paused?: boolean;
    suspend?: boolean;
    unschedulable?: boolean;
    selector?: LabelSelector;
    template?: PodTemplate;
    jobTemplate?: { metadata?: PodTemplate['metadata']; spec?: object };
  };
}

/** The selector in the form of the query parameter `labelSelector`. */
export function selectorText({ matchLabels = {}, matchExpressions = [] }: LabelSelector): string {
  const labels = Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`);
  const expressions = matchExpressions.map(({ key, operator, values = [] }) => {
    if (operator === 'Exists') return key;
    if (operator === 'DoesNotExist') return `!${key}`;
    return `${key} ${operator === 'In' ? 'in' : 'notin'} (${values.join(',')})`;
  });
  return [...labels, ...expressions].join(',');
}

/** Whether the selector chooses an object with these labels. An empty selector chooses all. */
export function selects(
  { matchLabels = {}, matchExpressions = [] }: LabelSelector,
  labels: Record<string, string> = {},
) {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values = [] }) => {
      const value = labels[key];
      if (operator === 'Exists') return value !== undefined;
      if (operator === 'DoesNotExist') return value === undefined;
      const isListed = value !== undefined && values.includes(value);
      return operator === 'In' ? isListed : !isListed;
    })
  );
}
