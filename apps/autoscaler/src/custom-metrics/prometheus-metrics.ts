import { type Pod, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { type ControllerDependencies, type Lister } from '#controller';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { Discovery, type ServedKind } from '../horizontal/discovery';
import { equals, isOneOf, type Matcher, matchersOf } from '../prometheus/matchers';
import { type PrometheusService } from '../prometheus/prometheus.service';
import { sumsBy } from '../prometheus/series';
import { type MetricSource, type ObjectMetric, type ObjectMetricQuery } from './metric-source';

/** Names of objects in a query, which repeats them. For more objects, it asks for all of the namespace and filters the response. */
const maximumNames = 500;

/** Metrics of objects that the labels of series in Prometheus name: `namespace`, `pod`, `service`, `deployment` … */
export class PrometheusMetrics implements MetricSource {
  private readonly pods: Lister<Pod>;
  private readonly discovery: Discovery;

  constructor(
    private readonly prometheus: PrometheusService,
    /** Finds the objects that a selector selects. */
    private readonly reader: Pick<ObjectClient, 'list'>,
    { informers, client, clock }: ControllerDependencies,
  ) {
    this.pods = informers.informer(resources.pods).lister;
    this.discovery = new Discovery(client, clock);
  }

  async read(query: ObjectMetricQuery): Promise<readonly ObjectMetric[]> {
    const { metric, series, resource, namespace } = query;
    const served = await this.discovery.findResource(resource);
    if (served === undefined) return [];
    const names = await this.namesOf(query, served);
    if (names?.length === 0) return [];
    const { group, version, kind, singular } = served;
    // Names of custom resources may have hyphens, which labels cannot have.
    const label = singular.replace(/\W/g, '_');
    const matchers: Matcher[] = [
      ...matchersOf(series),
      ...(namespace === undefined ? [] : [equals('namespace', namespace)]),
      names === undefined || names.length > maximumNames ? `${label}!=""` : isOneOf(label, names),
    ];
    const samples = await this.prometheus.query(sumsBy(label, metric, matchers));
    const wanted = names && new Set(names);
    return samples.flatMap(({ labels, time, value }) => {
      const { [label]: name = '' } = labels;
      const object = { kind, apiVersion: `${group}/${version}`, name };
      return wanted?.has(name) === false ? [] : [{ object, time, value }];
    });
  }

  /** Undefined for all objects. */
  private async namesOf(
    { resource, namespace, name, objects }: ObjectMetricQuery,
    served: ServedKind,
  ): Promise<readonly string[] | undefined> {
    if (name !== '*') return [name];
    if (resource.group === '' && resource.resource === 'pods') {
      const pods = this.pods.list(namespace).filter(({ metadata }) => objects.matches(metadata.labels));
      return pods.map(({ metadata }) => metadata.name);
    }
    if (objects.requirements.length === 0) return undefined;
    const keep = ({ metadata }: DeepReadonly<KubernetesObject>): KubernetesObject => ({
      metadata: { name: metadata?.name },
    });
    const options = { labelSelector: objects.toString(), keep, ...(namespace === undefined ? {} : { namespace }) };
    // Discovery has all that the path of a list needs.
    const definition = { ...served, namespaced: namespace !== undefined } as unknown as Resource<KubernetesObject>;
    const { items } = await this.reader.list(definition, options);
    return items.map(({ metadata }) => metadata?.name ?? '');
  }
}
