import { type Labels, labelSelectorMatcher } from '#machinery';
import { isTeamPolicy } from '#teams';
import { type Field, refOf } from '../problem';
import { type ClusterView, formatLabels, nameOf, namespaceOf } from '../cluster-view';
import { type Context, type Finding, finding, quote } from '../finding';
import { nearSelector } from '../near-names';
import { likeliestCulprit, type Peer, peerOf, policiesBlockingDns } from '../policies';
import { targetPortIn } from '../ports';
import { type Of } from '../snapshot';

/** Whether each node serves DNS itself, as in Nestor. NetworkPolicies cannot block traffic between a pod and its node. */
export function hasDnsOnNodes(view: ClusterView): boolean {
  const dns = view.find('Service', 'kube-system', 'kube-dns');
  return dns !== undefined && dns.spec?.selector === undefined && view.snapshot.isSimulated !== true;
}

export function dnsBlockedFinding({ view }: Context, from: Peer): Finding | undefined {
  const policies = policiesBlockingDns(view, from);
  const policy = likeliestCulprit(policies, 'Egress');
  const evidence = quote('spec', `NetworkPolicies: ${policies.map(nameOf).join(', ')}`);
  return policy && finding('dns-blocked', refOf(policy), {}, { field: ['spec', 'egress'], evidence });
}

export function* policyFindings(context: Context): Iterable<Finding> {
  const { view, workloads } = context;
  for (const workload of workloads.all) {
    if (!workload.wantsPods || view.within('NetworkPolicy', workload.namespace).length === 0) continue;
    const blocked = hasDnsOnNodes(view) ? undefined : dnsBlockedFinding(context, peerOf(workload));
    // Some pods are meant to connect nowhere. A client that fails because of it makes the cause critical.
    if (blocked !== undefined)
      yield { ...blocked, severity: 'warning', affected: [workload.ref, ...workload.pods.map(refOf)] };
  }
  for (const service of view.live('Service')) yield* servicePortFindings(context, service);
  for (const policy of view.live('NetworkPolicy').filter((one) => !isTeamPolicy(one))) {
    const namespace = namespaceOf(policy);
    // Of another namespace, the snapshot may have the policies and only some of the pods.
    if (!view.knows('Pod', namespace)) continue;
    for (const { labels, field } of podSelectorsOf(policy)) {
      if (Object.keys(labels).length === 0 || workloads.selectedBy(namespace, labels).length > 0) continue;
      // A policy may be written for pods that come later, so only a likely misspelling counts.
      const suggestion = nearSelector(
        labels,
        workloads.hintCandidates(namespace).map((workload) => workload.labels),
      );
      if (suggestion === undefined) continue;
      yield finding(
        'policy-selector-typo',
        refOf(policy),
        { selector: formatLabels(labels) },
        { severity: 'warning', field, suggestion },
      );
    }
  }
}

/** A policy that allows the port of a Service, although packets reach the pods with its target port. */
function* servicePortFindings({ view, workloads }: Context, service: Of<'Service'>): Iterable<Finding> {
  const policies = view.within('NetworkPolicy', namespaceOf(service)).filter((policy) => !isTeamPolicy(policy));
  const [server] = policies.length > 0 ? workloads.selectedBy(namespaceOf(service), service.spec?.selector) : [];
  if (server === undefined) return;
  const own = policies.filter(({ spec }) => labelSelectorMatcher(spec?.podSelector ?? {}).matches(server.labels));
  const rulesOf = ({ spec }: Of<'NetworkPolicy'>) => spec?.ingress ?? [];
  for (const port of service.spec?.ports ?? []) {
    const target = targetPortIn(server.spec, port);
    const mayAllowTarget = own
      .flatMap(rulesOf)
      .some(
        ({ ports = [] }) =>
          ports.length === 0 ||
          ports.some((each) => typeof each.port !== 'number' || each.port === target || each.endPort),
      );
    const policy = own.find((each) =>
      rulesOf(each).some(({ ports }) => ports?.some((allowed) => allowed.port === port.port)),
    );
    if (target === undefined || mayAllowTarget || policy === undefined) continue;
    const params = { port: port.port, name: nameOf(service), target };
    yield finding('policy-allows-service-port', refOf(policy), params, {
      field: ['spec', 'ingress'],
      affected: [server.ref],
    });
  }
}

/** The selectors for pods in the policy's own namespace. */
function podSelectorsOf({ spec }: Of<'NetworkPolicy'>): { labels: Labels; field: Field }[] {
  const peers = [
    ...(spec?.ingress ?? []).flatMap(({ from = [] }, rule) =>
      from.map((peer, index) => ({ peer, field: ['spec', 'ingress', rule, 'from', index] })),
    ),
    ...(spec?.egress ?? []).flatMap(({ to = [] }, rule) =>
      to.map((peer, index) => ({ peer, field: ['spec', 'egress', rule, 'to', index] })),
    ),
  ].filter(({ peer }) => peer.namespaceSelector === undefined);
  return [{ peer: spec, field: ['spec'] }, ...peers].map(({ peer, field }) => ({
    labels: peer?.podSelector?.matchLabels ?? {},
    field: [...field, 'podSelector'],
  }));
}
