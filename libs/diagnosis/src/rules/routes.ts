import { acmeEvents } from '#acme';
import { getOrCreate, keyOf } from '#machinery';
import { ingressEvents } from '#network';
import { backendsOf, matchesHost, type Route } from '../backends';
import { type Field, refOf } from '../problem';
import { type ClusterView, nameOf, namespaceOf, timeOfEvent } from '../cluster-view';
import { type Context, finding, type Finding, fromCondition, problem, quote, type RuleResult } from '../finding';
import { hintsFor, likelyName } from '../near-names';
import { findServicePort } from '../ports';
import { type AnyObject, type Of } from '../snapshot';
import { byAge, isBatch } from '../workloads';
import { portMissing } from './dependencies';
import { emptyServiceFinding, staysEmpty } from './services';

/** cert-manager needs about this long to issue a certificate. */
const issuingSeconds = 300;
/** The endpoints of a Service without a selector may follow a moment later. */
const endpointSeconds = 10;

export function* routeFindings(context: Context): Iterable<Finding> {
  const { view } = context;
  const placed = (object: AnyObject, problems: readonly RuleResult[]): Finding[] =>
    problems.map((found) => ({ ...found, object: refOf(object) }));
  for (const ingress of view.live('Ingress')) {
    yield* placed(ingress, [
      ...backendProblems(view, ingress),
      ...classProblems(view, ingress),
      ...refusalProblems(view, ingress),
      ...ingressTlsProblems(view, ingress),
    ]);
  }
  for (const route of view.live('HTTPRoute'))
    yield* placed(route, [...backendProblems(view, route), ...parentProblems(view, route)]);
  for (const gateway of view.live('Gateway')) yield* placed(gateway, [...gatewayProblems(view, gateway)]);
  const conflicting = [...conflicts(view)];
  yield* conflicting;
  yield* sharedHosts(view).filter(
    ({ object }) => !conflicting.some((one) => keyOf({ metadata: one.object }) === keyOf({ metadata: object })),
  );
  yield* emptyBackends(context);
}

/** A Service without pods is harmless, unless requests are routed to it. */
function* emptyBackends(context: Context): Iterable<Finding> {
  const { view } = context;
  for (const { namespace, service: name } of view.snapshot.isSimulated
    ? []
    : view.live('Ingress').flatMap(backendsOf)) {
    const service = view.find('Service', namespace, name);
    if (
      service &&
      staysEmpty(context, service) &&
      !isScaledDownOnPurpose(context, service) &&
      view.isOlderThan(service.metadata?.creationTimestamp, endpointSeconds)
    )
      yield { ...emptyServiceFinding(context, service), severity: 'warning' };
  }
}

/** Whether the whole namespace is scaled to zero, or an autoscaler decides about the workload of the Service. */
function isScaledDownOnPurpose({ view, workloads }: Context, service: Of<'Service'>): boolean {
  const namespace = namespaceOf(service);
  const servers = workloads.selectedBy(namespace, service.spec?.selector);
  if (servers.length === 0) return false;
  const targets = view.within('HorizontalPodAutoscaler', namespace).map(({ spec }) => spec?.scaleTargetRef.name);
  const isAutoscaled = servers.some(({ ref }) => targets.includes(ref.name));
  return isAutoscaled || workloads.within(namespace).every((workload) => !workload.wantsPods || isBatch(workload));
}

function* backendProblems(view: ClusterView, route: Route): Iterable<RuleResult> {
  for (const { namespace, service: name, port, field } of backendsOf(route)) {
    const service = view.find('Service', namespace, name);
    if (view.isMissing('Service', namespace, name)) {
      yield problem(
        'backend-service-missing',
        { name, namespace },
        { field: [...field, 'name'], ...hintsFor(view, 'Service', namespace, name) },
      );
    } else if (
      service &&
      port !== undefined &&
      service.spec?.type !== 'ExternalName' &&
      !findServicePort(service, port)
    ) {
      yield { ...portMissing(service, port), field: [...field, 'port'] };
    }
  }
}

function classOf({ spec, metadata }: Of<'Ingress'>): string | undefined {
  return spec?.ingressClassName ?? metadata?.annotations?.['kubernetes.io/ingress.class'];
}

function* classProblems(view: ClusterView, ingress: Of<'Ingress'>): Iterable<RuleResult> {
  // Some controllers serve Ingresses without an IngressClass. An address proves that one does.
  if (!view.knows('IngressClass') || ingress.status?.loadBalancer?.ingress?.length) return;
  const name = classOf(ingress);
  const field = ['spec', 'ingressClassName'];
  if (name === undefined) {
    const hasDefault = view
      .all('IngressClass')
      .some(({ metadata }) => metadata?.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true');
    if (!hasDefault) yield problem('default-ingress-class-missing', {}, { field, severity: 'warning' });
  } else if (view.isMissing('IngressClass', '', name)) {
    const classes = view.names('IngressClass');
    yield problem(
      'ingress-class-missing',
      { name },
      { field, suggestion: likelyName(name, classes) ?? (classes.length === 1 ? classes[0] : undefined) },
    );
  }
}

/** Only Nestor's ingress knows which annotations and backends it refuses, so this relies on its events. */
function* refusalProblems(view: ClusterView, ingress: Of<'Ingress'>): Iterable<RuleResult> {
  const [refused] = view.eventsOf(ingress, ingressEvents.refused);
  const [accepted] = view.eventsOf(ingress, ingressEvents.accepted);
  if (refused === undefined || (accepted !== undefined && timeOfEvent(accepted) >= timeOfEvent(refused))) return;
  const evidence = quote('event', refused.message);
  yield problem('ingress-refuses-requests', {}, { evidence, since: refused.firstTimestamp });
}

function* ingressTlsProblems(view: ClusterView, ingress: Of<'Ingress'>): Iterable<RuleResult> {
  for (const [index, { secretName, hosts = [] }] of (ingress.spec?.tls ?? []).entries()) {
    if (secretName)
      yield* certificateProblems(view, ingress, {
        namespace: namespaceOf(ingress),
        name: secretName,
        hosts,
        field: ['spec', 'tls', index, 'secretName'],
      });
    else if (lacksCertificate(view, ingress, hosts))
      yield problem('tls-secret-unnamed', {}, { field: ['spec', 'tls', index], severity: 'warning' });
  }
}

/** Other controllers may have a default certificate. Nestor's has a self-signed one, unless another entry covers the host. */
function lacksCertificate(view: ClusterView, { metadata, spec }: Of<'Ingress'>, hosts: readonly string[]): boolean {
  if (
    spec?.ingressClassName !== 'nestor' ||
    metadata?.annotations?.['nginx.ingress.kubernetes.io/ssl-passthrough'] === 'true'
  )
    return false;
  const covered = view
    .all('Ingress')
    .flatMap((other) => other.spec?.tls ?? [])
    .flatMap((entry) => (entry.secretName && entry.hosts) || []);
  return hosts.some((host) => !covered.some((pattern) => matchesHost(pattern, host)));
}

interface TlsUse {
  readonly namespace: string;
  readonly name: string;
  readonly hosts: readonly string[];
  readonly field: Field;
}

/** A failed ACME order is the cause of whatever is wrong with its Secret. It is only a warning while the old certificate serves. */
function certificateProblems(view: ClusterView, user: AnyObject, use: TlsUse): RuleResult[] {
  const { name, field } = use;
  const problems = [...secretProblems(view, user, use)];
  const [failed, settled] = [acmeEvents.failed, acmeEvents.settled].map((reason) =>
    view.eventsOf(user, reason).find(({ involvedObject }) => involvedObject.fieldPath === acmeEvents.fieldPath(name)),
  );
  if (failed === undefined || (settled !== undefined && timeOfEvent(settled) >= timeOfEvent(failed))) return problems;
  const severity = problems.length > 0 ? 'critical' : 'warning';
  const evidence = quote('event', failed.message);
  const expiry = problems.filter(({ id }) => id === 'certificate-expired');
  return [
    problem('certificate-order-failed', { name }, { field, severity, evidence, since: failed.firstTimestamp }),
    ...expiry,
  ];
}

function* secretProblems(
  view: ClusterView,
  { metadata }: AnyObject,
  { namespace, name, hosts, field }: TlsUse,
): Iterable<RuleResult> {
  if (view.isMissing('Secret', namespace, name)) {
    const hasIssuer = Object.keys(metadata?.annotations ?? {}).some((key) => /^cert-manager\.io\/|tls-acme$/.test(key));
    if (hasIssuer && !view.isOlderThan(metadata?.creationTimestamp, issuingSeconds)) return;
    yield problem('tls-secret-missing', { name, namespace }, { field, ...hintsFor(view, 'Secret', namespace, name) });
    return;
  }
  const secret = view.find('Secret', namespace, name);
  if (secret !== undefined && secret.data?.['tls.crt'] === undefined) {
    yield problem('certificate-invalid', { name }, { field });
    return;
  }
  const certificate = view.certificateIn(namespace, name);
  if (certificate === undefined) return;
  const host = hosts.find((each) => !certificate.hosts.some((pattern) => matchesHost(pattern, each)));
  if (certificate.notAfter === undefined) {
    yield problem('certificate-invalid', { name }, { field });
  } else if (certificate.notAfter < view.now) {
    yield problem(
      'certificate-expired',
      { name, date: new Date(certificate.notAfter).toISOString().slice(0, 10) },
      { field },
    );
  } else if (host !== undefined) {
    yield problem('certificate-wrong-host', { name, host, hosts: certificate.hosts.join(', ') }, { field });
  }
}

function* parentProblems(view: ClusterView, route: Of<'HTTPRoute'>): Iterable<RuleResult> {
  for (const [index, { kind = 'Gateway', namespace = namespaceOf(route), name }] of (
    route.spec?.parentRefs ?? []
  ).entries()) {
    if (kind !== 'Gateway' || !view.isMissing('Gateway', namespace, name)) continue;
    yield problem(
      'gateway-missing',
      { name, namespace },
      { field: ['spec', 'parentRefs', index], ...hintsFor(view, 'Gateway', namespace, name) },
    );
  }
  for (const { parentRef, conditions = [] } of route.status?.parents ?? []) {
    for (const condition of conditions.filter(({ status }) => status === 'False')) {
      const { type, reason } = condition;
      if (reason === 'RefNotPermitted')
        yield problem('reference-not-permitted', {}, { ...fromCondition(condition), field: ['spec', 'rules'] });
      if (type !== 'Accepted') continue;
      yield problem(
        'route-not-accepted',
        { name: parentRef.name, reason },
        { ...fromCondition(condition), field: ['spec', 'parentRefs'] },
      );
    }
  }
}

function* gatewayProblems(view: ClusterView, gateway: Of<'Gateway'>): Iterable<RuleResult> {
  const { gatewayClassName: name = '', listeners = [] } = gateway.spec ?? {};
  const affected = view
    .all('HTTPRoute')
    .filter((route) =>
      route.spec?.parentRefs?.some(
        (parent) =>
          parent.name === nameOf(gateway) && (parent.namespace ?? namespaceOf(route)) === namespaceOf(gateway),
      ),
    )
    .map(refOf);
  if (view.isMissing('GatewayClass', '', name)) {
    yield problem(
      'gateway-class-missing',
      { name },
      { field: ['spec', 'gatewayClassName'], affected, ...hintsFor(view, 'GatewayClass', '', name) },
    );
  }
  for (const [index, { hostname, tls }] of listeners.entries()) {
    const [reference, ...more] = tls?.certificateRefs ?? [];
    if (reference === undefined || (reference.kind ?? 'Secret') !== 'Secret') continue;
    const hosts = hostname === undefined || more.length > 0 ? [] : [hostname];
    const use = {
      namespace: reference.namespace ?? namespaceOf(gateway),
      name: reference.name,
      hosts,
      field: ['spec', 'listeners', index, 'tls'],
    };
    for (const found of certificateProblems(view, gateway, use)) yield { ...found, affected };
  }
}

/** Of two Ingresses with the same class, host and path, controllers serve the older one. */
function* conflicts(view: ClusterView): Iterable<Finding> {
  const served = new Map<string, { ingress: string; backend: string }>();
  for (const ingress of view.live('Ingress').toSorted(byAge)) {
    if (Object.keys(ingress.metadata?.annotations ?? {}).some((key) => key.endsWith('/canary'))) continue;
    for (const {
      hosts: [host],
      path,
      namespace,
      service,
      field,
    } of backendsOf(ingress)) {
      if (host === undefined || path === undefined) continue;
      const own = { ingress: `${namespace}/${nameOf(ingress)}`, backend: `${namespace}/${service}` };
      const key = `${classOf(ingress)} ${host} ${path.type} ${path.value}`;
      const first = getOrCreate(served, key, () => own);
      if (first.ingress === own.ingress || first.backend === own.backend) continue;
      yield {
        ...problem('route-conflict', { other: first.ingress, route: host + path.value }, { field }),
        object: refOf(ingress),
      };
    }
  }
}

/** Ingresses with a host of another namespace. A user who cannot read the other Ingress learns of it from an event. */
function sharedHosts(view: ClusterView): Finding[] {
  const oldest = new Map<string, Of<'Ingress'>>();
  return view
    .live('Ingress')
    .toSorted(byAge)
    .flatMap((ingress) => {
      const other = (ingress.spec?.rules ?? [])
        .flatMap(({ host }) => (host ? getOrCreate(oldest, `${classOf(ingress)} ${host}`, () => ingress) : []))
        .find((one) => namespaceOf(one) !== namespaceOf(ingress));
      const [event] = view.knows('Ingress') ? [] : view.eventsOf(ingress, 'SharedHost');
      const evidence = other ? quote('spec', `Ingress ${keyOf(other)} is older`) : quote('event', event?.message);
      return other || event ? finding('host-shared', refOf(ingress), {}, { severity: 'warning', evidence }) : [];
    });
}
