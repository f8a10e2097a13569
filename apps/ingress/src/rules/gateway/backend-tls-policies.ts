import { appendTo, type DeepReadonly, keyOf } from '#machinery';
import { type BackendIdentity, type BackendTls } from '../../table/routing-table';
import { backendTls } from '../backend-tls';
import { type ClusterObjects } from '../cluster-objects';
import { byAge } from '../ingress-classes';
import { isConfigMap, readCaBundle } from './ca-refs';
import { conditionOf, ignoredFieldsCondition, type Outcome, presentFields } from './conditions';
import { type AncestorStatus, type BackendTlsPolicy, type Gateway, gatewayGroup } from './types';

/** The Gateway API allows no more. */
const maximumAncestors = 16;

interface PolicyState {
  readonly policy: DeepReadonly<BackendTlsPolicy>;
  /** Undefined: connections to the backend must fail. */
  readonly tls: BackendTls | undefined;
  readonly rejected?: Outcome;
  readonly unresolved?: Outcome;
  readonly ancestors: Map<string, DeepReadonly<Gateway>>;
}

/** Tells how the backends of routes are reached with TLS. */
export class BackendTlsPolicies {
  private readonly states: readonly PolicyState[];
  /** By `namespace/service` and the name of its port, which is empty if the policy is for all ports. */
  private readonly targets = new Map<string, PolicyState>();
  /** All policies for a Service, by `namespace/name`. */
  private readonly byService = new Map<string, PolicyState[]>();

  /** Of several policies for a target, the oldest applies. */
  constructor(policies: readonly DeepReadonly<BackendTlsPolicy>[], objects: ClusterObjects) {
    this.states = [...policies].sort(byAge).map((policy) => {
      const keys = targetsOf(policy);
      const conflict = keys.map((key) => this.targets.get(key)).find((other) => other !== undefined);
      const state = { policy, ancestors: new Map<string, DeepReadonly<Gateway>>() };
      if (conflict !== undefined) {
        const message = `BackendTLSPolicy ${conflict.policy.metadata?.name} is older and has the same target`;
        return { ...state, tls: undefined, rejected: { reason: 'Conflicted', message } };
      }
      const valid = { ...state, ...validationOf(policy, objects) };
      for (const key of keys) this.targets.set(key, valid);
      return valid;
    });
    for (const state of this.states) {
      for (const service of new Set(targetsOf(state.policy).map((key) => key.slice(0, key.indexOf(' '))))) {
        appendTo(this.byService, service, state);
      }
    }
  }

  /** The settings for a port of a Service. `invalid`: the policy cannot be used. Undefined: there is none. */
  find(service: string, portName: string): BackendTls | 'invalid' | undefined {
    const state = this.targets.get(`${service} ${portName}`) ?? this.targets.get(`${service} `);
    return state === undefined ? undefined : (state.tls ?? 'invalid');
  }

  /** Notes that a Gateway has a route to a Service, for the status of its policies. */
  use(service: string, gateway: DeepReadonly<Gateway>): void {
    for (const { ancestors } of this.byService.get(service) ?? []) ancestors.set(keyOf(gateway), gateway);
  }

  /** By `BackendTLSPolicy/namespace/name`. */
  statuses(controllerName: string): ReadonlyMap<string, readonly AncestorStatus[]> {
    return new Map(
      this.states.map(({ policy, rejected, unresolved, ancestors }) => {
        const observedGeneration = policy.metadata?.generation ?? 0;
        const conditions = [
          conditionOf('Accepted', rejected),
          conditionOf('ResolvedRefs', unresolved),
          ...ignoredFieldsCondition(presentFields({ 'spec.options': policy.spec.options })),
        ];
        const statuses = [...ancestors.values()].slice(0, maximumAncestors).map(({ metadata }) => ({
          ancestorRef: {
            group: gatewayGroup,
            kind: 'Gateway',
            namespace: metadata?.namespace ?? '',
            name: metadata?.name ?? '',
          },
          controllerName,
          conditions: conditions.map((condition) => ({ ...condition, observedGeneration })),
        }));
        return [`BackendTLSPolicy/${keyOf(policy)}`, statuses];
      }),
    );
  }
}

/** The ConfigMaps that policies name, as `namespace/name`. */
export function policyConfigMaps(policies: readonly DeepReadonly<BackendTlsPolicy>[]): readonly string[] {
  return policies.flatMap(({ metadata, spec }) =>
    (spec.validation.caCertificateRefs ?? []).filter(isConfigMap).map(({ name }) => `${metadata?.namespace}/${name}`),
  );
}

function targetsOf({ metadata, spec }: DeepReadonly<BackendTlsPolicy>): readonly string[] {
  return spec.targetRefs
    .filter(({ group = '', kind }) => group === '' && kind === 'Service')
    .map(({ name, sectionName = '' }) => `${metadata?.namespace}/${name} ${sectionName}`);
}

function validationOf(
  { metadata, spec }: DeepReadonly<BackendTlsPolicy>,
  objects: ClusterObjects,
): Pick<PolicyState, 'tls' | 'rejected' | 'unresolved'> {
  const {
    caCertificateRefs = [],
    wellKnownCACertificates: wellKnown = '',
    hostname,
    subjectAltNames = [],
  } = spec.validation;
  if (caCertificateRefs.length === 0 && wellKnown !== 'System') {
    const message = `wellKnownCACertificates: ${wellKnown} is not supported, only System`;
    return { tls: undefined, rejected: { reason: 'Invalid', message } };
  }
  // References have no namespace.
  const { pem, unresolved } = readCaBundle(
    caCertificateRefs,
    metadata?.namespace ?? '',
    objects,
    { invalid: 'InvalidCACertificateRef', kind: 'InvalidKind' },
    () => true,
  );
  if (unresolved !== undefined) {
    const rejected = { reason: 'NoValidCACertificate', message: unresolved.message };
    return { tls: undefined, unresolved, ...(pem === '' ? { rejected } : {}) };
  }
  const identities = subjectAltNames.map(({ type, hostname: host = '', uri = '' }): BackendIdentity =>
    type === 'URI' ? { type: 'uri', value: uri } : { type: 'host', value: host },
  );
  const settings = {
    serverName: hostname,
    identities: identities.length > 0 ? identities : [{ type: 'host' as const, value: hostname }],
    ...(pem === '' ? {} : { caBundlePem: pem }),
  };
  return { tls: backendTls(settings) };
}
