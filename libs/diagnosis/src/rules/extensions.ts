import { findCondition, isObject } from '#machinery';
import { classifyUnavailableApi } from '../cluster-problems';
import { type ObjectName, type ObjectRef, refKey, refOf } from '../problem';
import { type ClusterView } from '../cluster-view';
import { type Context, type Finding, finding, fromCondition, quote } from '../finding';
import { neededResources } from '../snapshot';
import { hasReadyEndpoints } from './services';

/** The server behind a webhook or an aggregated API needs this long to start after it is installed. */
const startSeconds = 60;

interface Webhook {
  readonly name: string;
  readonly object: ObjectRef;
  readonly service?: ObjectName & { readonly namespace: string };
  readonly index: number;
  readonly isRequired: boolean;
  readonly createdAt?: string;
}

function webhooksOf(view: ClusterView): Webhook[] {
  const configurations = [...view.all('MutatingWebhookConfiguration'), ...view.all('ValidatingWebhookConfiguration')];
  return configurations.flatMap((configuration) =>
    (configuration.webhooks ?? []).map(({ name, clientConfig: { service }, failurePolicy }, index) => ({
      name,
      index,
      object: refOf(configuration),
      service: service && { kind: 'Service', namespace: service.namespace, name: service.name },
      isRequired: failurePolicy !== 'Ignore',
      createdAt: configuration.metadata?.creationTimestamp,
    })),
  );
}

export function webhookConfigurationOf(view: ClusterView, name: string): Webhook | undefined {
  return webhooksOf(view).find((webhook) => webhook.name === name);
}

/** Admission webhooks and aggregated APIs without a server. */
export function* extensionFindings({ view }: Context): Iterable<Finding> {
  const reported = new Set<string>();
  for (const { name, object, service, index, isRequired, createdAt } of webhooksOf(view)) {
    if (service === undefined || !isRequired || reported.has(refKey(object))) continue;
    const existing = view.find('Service', service.namespace, service.name);
    const isDown = existing && view.isOlderThan(createdAt, startSeconds) && hasReadyEndpoints(view, existing) === false;
    if (!isDown && !view.isMissing('Service', service.namespace, service.name)) continue;
    reported.add(refKey(object));
    const evidence = quote('spec', `service: ${service.namespace}/${service.name}`);
    const field = ['webhooks', index, 'clientConfig', 'service', 'name'];
    yield finding('webhook-unavailable', object, { webhook: name }, { field, evidence, symptomOf: service });
  }
  for (const apiService of view.live('APIService')) {
    const available = findCondition(apiService.status, 'Available');
    const { namespace = '', name = '' } = apiService.spec?.service ?? {};
    if (available?.status !== 'False') continue;
    if (available.reason !== 'ServiceNotFound' && !view.isOlderThan(available.lastTransitionTime, startSeconds))
      continue;
    const details = {
      ...fromCondition(available),
      field: ['spec', 'service'],
      symptomOf: { kind: 'Service', namespace, name },
    };
    yield finding(classifyUnavailableApi(apiService), refOf(apiService), {}, details);
  }
}

/** Most operators report a failure in the condition `Ready`. The status of a custom resource can have any shape. */
export function* customResourceFindings({ view }: Context): Iterable<Finding> {
  const builtIn = new Set<string | undefined>(neededResources.map(({ apiVersion }) => apiVersion));
  for (const object of view.snapshot.objects) {
    if (builtIn.has(object.apiVersion)) continue;
    const conditions = 'status' in object && isObject(object.status) && object.status['conditions'];
    if (!Array.isArray(conditions)) continue;
    const ready = conditions.filter(isObject).find(({ type }) => type === 'Ready');
    if (ready?.['status'] !== 'False') continue;
    const explanation = [ready['reason'], ready['message']].filter((text) => typeof text === 'string');
    const ref = refOf(object);
    const details = { evidence: quote('status', explanation.join(': ')), symptomOf: ref };
    yield finding('resource-not-ready', ref, { kind: ref.kind }, details);
  }
}
