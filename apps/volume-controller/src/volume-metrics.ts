import { Injectable } from '@nestjs/common';
import { resources } from '#api';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { metricsIn } from '#telemetry';
import { storageClassOf } from '#volumes';
import { type ClaimView, type VolumeView } from './volume-binder';

type Labels = Readonly<Record<string, string>>;

/** Upstream's metrics of volumes and claims, computed at each scrape. */
@Injectable()
export class VolumeMetrics {
  constructor(@InjectDependencies() { informers, metrics }: ControllerDependencies) {
    const volumes = informers.informer(resources.persistentVolumes).lister;
    const claims = informers.informer(resources.persistentVolumeClaims).lister;
    const gauge = (name: string, help: string, labelNames: string[], find: () => readonly Labels[]): void =>
      metricsIn(metrics).scraped(`pv_collector_${name}_count`, `Gauge measuring ${help}`, labelNames, (metric) => {
        metric.reset();
        for (const labels of find()) metric.inc(labels);
      });
    const ofVolume = ['storage_class'];
    const ofClaim = ['namespace', 'storage_class', 'volume_attributes_class'];
    const phased = <T extends VolumeView | ClaimView>(objects: readonly T[], isBound: boolean): readonly T[] =>
      objects.filter(({ status }) => (status?.phase === 'Bound') === isBound);
    gauge('total_pv', 'total number of persistent volumes', ['plugin_name', 'volume_mode'], () =>
      volumes.list().map((volume) => ({
        plugin_name: pluginOf(volume),
        volume_mode: volume.spec?.volumeMode ?? 'Filesystem',
      })),
    );
    for (const state of ['bound', 'unbound']) {
      const isBound = state === 'bound';
      gauge(`${state}_pv`, `number of persistent volume currently ${state}`, ofVolume, () =>
        phased(volumes.list(), isBound).map(({ spec }) => ({ storage_class: spec?.storageClassName ?? '' })),
      );
      gauge(`${state}_pvc`, `number of persistent volume claim currently ${state}`, ofClaim, () =>
        phased(claims.list(), isBound).map((claim) => ({
          namespace: claim.metadata.namespace ?? '',
          storage_class: storageClassOf(claim),
          volume_attributes_class: claim.spec?.volumeAttributesClassName ?? '',
        })),
      );
    }
  }
}

function pluginOf({ spec }: VolumeView): string {
  if (spec?.csi !== undefined) return `kubernetes.io/csi:${spec.csi.driver}`;
  if (spec?.local !== undefined) return 'kubernetes.io/local-volume';
  if (spec?.hostPath !== undefined) return 'kubernetes.io/host-path';
  return spec?.nfs === undefined ? 'N/A' : 'kubernetes.io/nfs';
}
