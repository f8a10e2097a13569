import { groupVersionPath, type V2CrossVersionObjectReference, type V2MetricIdentifier, parseGroupVersion } from '#api';
import { type ObjectClient, withQuery } from '#client';
import {
  ApiError,
  type DeepReadonly,
  type LabelMatcher,
  formatGroupKind,
  formatGroupResource,
  genericServerResponse,
  labelSelectorMatcher,
  milliValue,
  parseQuantity,
  durationMs,
} from '#machinery';
import { type Discovery } from './discovery';
import { withPrefix } from './error-messages';
import { type PodMetric, type PodMetrics, type ResourceMetricQuery, type ResourceMetricSource } from './pod-metrics';

/** `PodMetrics` of `metrics.k8s.io/v1beta1` */
interface PodUsage {
  readonly metadata: { readonly name: string };
  readonly timestamp: string;
  /** A Go duration: `1m0s`. */
  readonly window: string;
  readonly containers?: readonly { readonly name: string; readonly usage?: Readonly<Record<string, string>> }[];
}

/** `MetricValue` of `custom.metrics.k8s.io` */
interface MetricValue {
  readonly describedObject: { readonly name: string };
  readonly timestamp: string;
  readonly value: string;
  /** v1beta2 */
  readonly windowSeconds?: number;
  /** v1beta1 */
  readonly window?: number;
}

interface List<T> {
  readonly items?: readonly T[] | null;
}

/** Where the custom metrics API has the metrics of an object, or of several. */
interface CustomPlace {
  /** Below the version of the API. */
  readonly path: string;
  readonly request: string;
}

type Identifier = DeepReadonly<V2MetricIdentifier>;
type ObjectReference = DeepReadonly<V2CrossVersionObjectReference>;

const customGroup = 'custom.metrics.k8s.io';
const customVersions = ['v1beta2', 'v1beta1'];
const defaultWindowMs = 60_000;

/** Reads metrics from extension API servers, such as metrics-server and the adapters of monitoring systems. */
export class MetricsApi implements ResourceMetricSource {
  constructor(
    private readonly client: ObjectClient,
    private readonly discovery: Discovery,
  ) {}

  async podUsage({ resource, namespace, selector, container }: ResourceMetricQuery): Promise<PodMetrics> {
    const path = withQuery(`/apis/metrics.k8s.io/v1beta1/${placeOf(namespace)}/pods`, {
      labelSelector: selector.toString(),
    });
    const pods = await fetched('resource', () => this.read<PodUsage>(path, 'pods.metrics.k8s.io'));
    const metrics = new Map<string, PodMetric>();
    for (const { metadata, timestamp, window, containers = [] } of pods) {
      const counted = containers.filter(({ name }) => container === undefined || name === container);
      const usage = counted.map((one) => one.usage?.[resource]);
      if (usage.length === 0 || usage.includes(undefined)) continue;
      const value = usage.reduce((sum, amount) => sum + milli(amount ?? '0'), 0n);
      metrics.set(metadata.name, { time: Date.parse(timestamp), windowMs: durationMs(window) ?? 0, value });
    }
    return metrics;
  }

  /** A metric that each of the pods has. */
  async podValues(metric: Identifier, namespace: string, selector: LabelMatcher): Promise<PodMetrics> {
    const place = { path: `${placeOf(namespace)}/pods/*`, request: `pods.${customGroup} *` };
    const values = await fetched('custom', () => this.customValues(metric, place, selector));
    return new Map(
      values.map(({ describedObject, timestamp, value, windowSeconds, window = windowSeconds }) => {
        const windowMs = window === undefined ? defaultWindowMs : window * 1000;
        return [describedObject.name, { time: Date.parse(timestamp), windowMs, value: milli(value) }];
      }),
    );
  }

  /** A metric of any object. In thousandths. */
  async objectValue(metric: Identifier, namespace: string, object: ObjectReference): Promise<bigint> {
    return withPrefix(prefixOf('custom'), async () => {
      const values = await this.customValues(metric, await this.locate(metric, namespace, object));
      const [first] = values;
      if (first !== undefined && values.length === 1) return milli(first.value);
      throw new Error(`the custom metrics API server returned ${values.length} results when we asked for exactly one`);
    });
  }

  /** The sum of all series of a metric that has no object in the cluster. In thousandths. */
  async externalValue({ name, selector }: Identifier, namespace: string): Promise<bigint> {
    const path = `/apis/external.metrics.k8s.io/v1beta1/${placeOf(namespace)}/${encodeURIComponent(name)}`;
    const query = { labelSelector: labelSelectorMatcher(selector).toString() };
    const values = await fetched('external', () =>
      this.read<Pick<MetricValue, 'value'>>(withQuery(path, query), `${name}.external.metrics.k8s.io`),
    );
    return values.reduce((sum, { value }) => sum + milli(value), 0n);
  }

  private async locate(metric: Identifier, namespace: string, object: ObjectReference): Promise<CustomPlace> {
    const { apiVersion = '', kind, name } = object;
    const { group } = parseGroupVersion(apiVersion);
    if (group === '' && kind === 'Namespace') {
      return { path: `${placeOf(namespace)}/metrics`, request: `metrics.${customGroup} ${metric.name}` };
    }
    const { plural } = await withPrefix(`unable to map kind ${formatGroupKind({ group, kind })} to resource: `, () =>
      this.discovery.find({ group, kind }),
    );
    const resource = formatGroupResource({ group, resource: plural });
    const path = `${placeOf(namespace)}/${resource}/${encodeURIComponent(name)}`;
    return { path, request: `${resource}.${customGroup} ${name}` };
  }

  private async customValues(
    { name, selector }: Identifier,
    place: CustomPlace,
    pods?: LabelMatcher,
  ): Promise<readonly MetricValue[]> {
    const served = await this.discovery.versionsOf(customGroup);
    const version = served.find((candidate) => customVersions.includes(candidate));
    if (version === undefined) throw new Error(`no custom metrics API (${customGroup}) registered`);
    const query = { labelSelector: pods?.toString(), metricLabelSelector: labelSelectorMatcher(selector).toString() };
    const path = `${groupVersionPath(customGroup, version)}/${place.path}/${encodeURIComponent(name)}`;
    return this.read(withQuery(path, query), place.request);
  }

  /** @param request describes the request if the response is not about an object, as client-go does */
  private async read<T>(path: string, request: string): Promise<readonly T[]> {
    try {
      return ((await this.client.raw({ method: 'GET', path })) as unknown as List<T>).items ?? [];
    } catch (error) {
      if (
        !(error instanceof ApiError) ||
        error.status.details === undefined ||
        error.status.details.kind !== undefined
      ) {
        throw error;
      }
      throw new Error(`${genericServerResponse(error.code).message} (get ${request})`, { cause: error });
    }
  }
}

function prefixOf(api: string): string {
  return `unable to fetch metrics from ${api} metrics API: `;
}

async function fetched<T>(api: string, fetch: () => Promise<readonly T[]>): Promise<readonly T[]> {
  const items = await withPrefix(prefixOf(api), fetch);
  if (items.length === 0) throw new Error(`no metrics returned from ${api} metrics API`);
  return items;
}

function placeOf(namespace: string): string {
  return `namespaces/${encodeURIComponent(namespace)}`;
}

function milli(quantity: string): bigint {
  return milliValue(parseQuantity(quantity));
}
