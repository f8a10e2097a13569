import { formatRef, refOf } from './problem';
import { formatLabels, nameOf, namespaceOf } from './cluster-view';
import { type Context, type Finding, finding, quote } from './finding';
import { configuredPorts, declaredPorts } from './ports';
import { type Of } from './snapshot';
import { isBatch, type Workload } from './workloads';

/**
 * For a Service whose pods lack its target port: the workload that it was probably meant for. Rules ask this before they advise another
 * targetPort, which would publish the wrong application.
 */
export function wrongSelectorFinding({ view, workloads }: Context, service: Of<'Service'>): Finding | undefined {
  const namespace = namespaceOf(service);
  const selected = workloads.selectedBy(namespace, service.spec?.selector);
  const targets = new Set<unknown>(service.spec?.ports?.map(({ port, targetPort = port }) => targetPort));
  const isNamesake = ({ ref }: Workload): boolean => ref.name === nameOf(service);
  const hasTarget = ({ spec }: Workload): boolean =>
    declaredPorts(spec).some(({ name, containerPort }) => targets.has(name) || targets.has(containerPort)) ||
    spec.containers.flatMap(configuredPorts).some((port) => targets.has(port));
  if (selected.some((workload) => isNamesake(workload) || hasTarget(workload))) return undefined;
  const others = view.within('Service', namespace).filter((other) => other !== service);
  const served = new Set(others.flatMap(({ spec }) => workloads.selectedBy(namespace, spec?.selector)));
  const lacksService = (one: Workload): boolean => !served.has(one) && selected.every((other) => served.has(other));
  // One sign alone may be chance: many programs use the same port.
  const countSigns = (one: Workload) => [isNamesake, hasTarget, lacksService].filter((sign) => sign(one)).length;
  const meant = workloads.hintCandidates(namespace).filter((one) => !isBatch(one) && countSigns(one) > 1);
  const intended = meant.find(isNamesake) ?? meant[0];
  if (intended === undefined) return undefined;
  const params = { selected: selected.map(({ ref }) => formatRef(ref)).join(', '), intended: formatRef(intended.ref) };
  const evidence = quote('spec', `${params.intended}: ${formatLabels(intended.labels)}`);
  const details = { field: ['spec', 'selector'], evidence, affected: [intended.ref] };
  return finding('selector-of-other-workload', refOf(service), params, details);
}
