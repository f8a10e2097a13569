import { type DynamicModule, Module, type Type } from '@nestjs/common';
import { SettingsError } from '#process';
import { BootstrapSignerReconciler } from './bootstrap-tokens/bootstrap-signer.reconciler';
import { TokenCleanerReconciler } from './bootstrap-tokens/token-cleaner.reconciler';
import { ClusterRoleAggregationReconciler } from './cluster-role-aggregation.reconciler';
import { DisruptionReconciler } from './disruption/disruption.reconciler';
import { StaleDisruptionReconciler } from './disruption/stale-disruption.reconciler';
import { GarbageCollectorReconciler } from './garbage-collector/garbage-collector.reconciler';
import { NamespaceReconciler } from './namespace/namespace.reconciler';
import { PodGcReconciler } from './pod-gc/pod-gc.reconciler';
import { ResourceQuotaReconciler } from './resource-quota/resource-quota.reconciler';
import { RootCaReconciler } from './root-ca.reconciler';
import { ServiceAccountReconciler } from './service-account.reconciler';
import { TokenSecretReconciler } from './service-account-tokens/token-secret.reconciler';
import { AttributesClassProtectionReconciler } from './storage-protection/attributes-class-protection.reconciler';
import { ClaimProtectionReconciler } from './storage-protection/claim-protection.reconciler';
import { VolumeProtectionReconciler } from './storage-protection/volume-protection.reconciler';

const optional = {
  'disruption-controller': [DisruptionReconciler, StaleDisruptionReconciler],
  'pod-garbage-collector': [PodGcReconciler],
};

@Module({
  providers: [
    NamespaceReconciler,
    GarbageCollectorReconciler,
    ServiceAccountReconciler,
    TokenSecretReconciler,
    RootCaReconciler,
    ClusterRoleAggregationReconciler,
    ResourceQuotaReconciler,
    ClaimProtectionReconciler,
    VolumeProtectionReconciler,
    AttributesClassProtectionReconciler,
    BootstrapSignerReconciler,
    TokenCleanerReconciler,
  ],
})
export class ResourceControllerModule {
  /** @throws SettingsError if a name is not that of an optional controller */
  static without(disabled: readonly string[]): DynamicModule {
    const unknown = disabled.find((name) => !Object.hasOwn(optional, name));
    if (unknown !== undefined)
      throw new SettingsError([`DISABLED_CONTROLLERS takes ${Object.keys(optional).join(' and ')}, not "${unknown}"`]);
    const providers = Object.entries(optional).flatMap<Type>(([name, reconcilers]) =>
      disabled.includes(name) ? [] : reconcilers,
    );
    return { module: ResourceControllerModule, providers };
  }
}
