import { type Container, type Deployment, type Service } from '#api';
import { isDns1123Label, type KubernetesObject } from '#machinery';
import { checkOptions, DefinitionError } from '../definition-error';
import { type OperatorDefinition, webhookName } from '../operator-definition';
import { type ClientConfigOf, crdManifests, webhookConfigurations } from './api-extensions';
import { rbacManifests } from './rbac';

export interface ManifestOptions {
  /** Default `<name>:latest`. Its command must call `runOperator`. */
  readonly image?: string;
  /** Where the operator runs. Default: a namespace with its name, which is then among the manifests. */
  readonly namespace?: string;
  /** Restricts the operator and its roles to one namespace. Default: all. */
  readonly watchNamespace?: string;
  /** Default 1. One replica reconciles, and all serve webhooks. */
  readonly replicas?: number;
}

/** The ports of the operator's pods. */
export const podPorts = { health: 8081, webhooks: 9443 };

export function operatorManifests(operator: OperatorDefinition, options: ManifestOptions): KubernetesObject[] {
  checkOptions('manifestsOf', options, ['image', 'namespace', 'watchNamespace', 'replicas']);
  const { name, hooks } = operator;
  const { namespace = name, watchNamespace } = options;
  for (const each of [namespace, watchNamespace ?? namespace]) {
    const [problem] = isDns1123Label(each);
    if (problem !== undefined) throw new DefinitionError(`the namespace "${each}" is invalid: ${problem}`);
  }
  const webhook = { name: webhookName(operator), namespace };
  const clientConfigOf = deployedClientConfig(operator, namespace);
  // The operator fills the Secret. Since it exists, the operator needs no permission to create Secrets.
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: webhook };
  return [
    // Deleting the manifests must not delete a namespace that others use.
    ...(options.namespace === undefined ? [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }] : []),
    ...crdManifests(operator, clientConfigOf),
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } },
    ...rbacManifests(operator, namespace, watchNamespace),
    ...(hooks.length > 0 ? [secret, service(operator, namespace)] : []),
    deployment(operator, namespace, options),
    ...webhookConfigurations(operator, clientConfigOf, { namespace, watchNamespace }),
  ];
}

/** With `url: null`, `kubectl apply` removes the URL that an operator with `install` has registered, even if it was killed. */
export function deployedClientConfig(operator: OperatorDefinition, namespace = operator.name): ClientConfigOf {
  return (path) => ({ service: { name: webhookName(operator), namespace, path }, url: null as never });
}

function labelsOf({ name }: OperatorDefinition): Record<string, string> {
  return { 'app.kubernetes.io/name': name };
}

function service(operator: OperatorDefinition, namespace: string): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: webhookName(operator), namespace },
    spec: { selector: labelsOf(operator), ports: [{ port: 443, targetPort: 'webhooks' }] },
  };
}

/** Meets the Pod Security Standard `restricted`. */
function deployment(operator: OperatorDefinition, namespace: string, options: ManifestOptions): Deployment {
  const { name } = operator;
  const labels = labelsOf(operator);
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace, labels },
    spec: {
      replicas: options.replicas ?? 1,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: name,
          securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
          containers: [container(operator, options)],
        },
      },
    },
  };
}

function container({ name, hooks }: OperatorDefinition, { image, watchNamespace }: ManifestOptions): Container {
  const hasWebhooks = hooks.length > 0;
  return {
    name: 'operator',
    image: image ?? `${name}:latest`,
    imagePullPolicy: 'IfNotPresent',
    ...(watchNamespace !== undefined && { env: [{ name: 'WATCH_NAMESPACE', value: watchNamespace }] }),
    ports: [
      { name: 'health', containerPort: podPorts.health },
      ...(hasWebhooks ? [{ name: 'webhooks', containerPort: podPorts.webhooks }] : []),
    ],
    readinessProbe: { httpGet: { path: '/readyz', port: 'health' }, periodSeconds: 2, timeoutSeconds: 5 },
    livenessProbe: { httpGet: { path: '/livez', port: 'health' }, timeoutSeconds: 5, failureThreshold: 6 },
    // The API keeps calling a terminating pod until it sees that the endpoint is gone.
    ...(hasWebhooks && { lifecycle: { preStop: { sleep: { seconds: 3 } } } }),
    resources: { requests: { cpu: '50m', memory: '128Mi' } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
  };
}
