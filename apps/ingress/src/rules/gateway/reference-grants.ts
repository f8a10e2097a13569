import { type DeepReadonly } from '#machinery';
import { gatewayGroup, type ReferenceGrant } from './types';

/** Tells which references to other namespaces are allowed. */
export class ReferenceGrants {
  constructor(private readonly grants: readonly DeepReadonly<ReferenceGrant>[]) {}

  /** Whether a Gateway or route of this `kind` may refer to an object of the core group. */
  allow(
    from: { readonly kind: string; readonly namespace: string },
    to: { readonly kind: string; readonly namespace: string; readonly name: string },
  ): boolean {
    if (from.namespace === to.namespace) return true;
    return this.grants.some(
      ({ metadata, spec }) =>
        metadata?.namespace === to.namespace &&
        spec.from.some(
          (one) => one.group === gatewayGroup && one.kind === from.kind && one.namespace === from.namespace,
        ) &&
        spec.to.some(
          (one) => one.group === '' && one.kind === to.kind && (one.name === undefined || one.name === to.name),
        ),
    );
  }
}
