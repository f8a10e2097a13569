import { X509Certificate } from 'node:crypto';
import { type ClusterObjects } from '../cluster-objects';
import { type Outcome } from './conditions';
import { type ObjectReference } from './types';

export interface CaReasons {
  readonly invalid: string;
  readonly kind: string;
}

export interface CaBundle {
  /** CA certificates of all references that could be resolved. */
  readonly pem: string;
  /** Why a reference cannot be resolved: the first such error. */
  readonly unresolved?: Outcome;
}

/**
 * Reads the CA certificates in the key `ca.crt` of the referenced ConfigMaps.
 * @param namespace the default for references that name no namespace
 * @param isAllowed whether a ConfigMap of another namespace may be used
 */
export function readCaBundle(
  references: readonly ObjectReference[],
  namespace: string,
  objects: ClusterObjects,
  reasons: CaReasons,
  isAllowed: (namespace: string, name: string) => boolean,
): CaBundle {
  const found: string[] = [];
  let unresolved: Outcome | undefined;
  for (const reference of references) {
    const { name, namespace: own = namespace } = reference;
    if (!isConfigMap(reference)) {
      unresolved ??= { reason: reasons.kind, message: `${reference.kind} ${name}: only ConfigMaps are supported` };
    } else if (!isAllowed(own, name)) {
      const message = `no ReferenceGrant of namespace ${own} allows ConfigMap ${name}`;
      unresolved ??= { reason: 'RefNotPermitted', message };
    } else {
      const configMap = objects.configMap(own, name);
      const pem = configMap?.data?.['ca.crt'] ?? '';
      const problem = configMap === undefined ? 'it does not exist' : certificateProblem(pem);
      if (problem === undefined) found.push(pem);
      else unresolved ??= { reason: reasons.invalid, message: `ConfigMap ${own}/${name}: ${problem}` };
    }
  }
  return { pem: found.join('\n'), ...(unresolved === undefined ? {} : { unresolved }) };
}

export function isConfigMap({ group = '', kind }: ObjectReference): boolean {
  return group === '' && kind === 'ConfigMap';
}

function certificateProblem(pem: string): string | undefined {
  if (pem === '') return 'it has no ca.crt';
  try {
    new X509Certificate(pem);
    return undefined;
  } catch {
    return 'ca.crt is not a certificate';
  }
}
