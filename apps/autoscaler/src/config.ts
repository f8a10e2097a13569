import { type Bus } from '#bus';
import { type ObjectClient } from '#client';
import { type Registry } from '#telemetry';
import { type ComponentAddress } from './monitoring/component-addresses';
import { type PrometheusConfig } from './prometheus/prometheus-config';
import { type ServerConfig } from '#serving/extension-server';

export interface AutoscalerConfig {
  /** Carries the reports of node agents and other processes. Absent: there are no metrics of pods and nodes. */
  readonly bus?: Bus;
  /** May list objects of all kinds, for the selectors of custom metrics. Default: the client of the controller. */
  readonly reader?: ObjectClient;
  /** Metrics of the scheduler and the controllers in this process, by the names of upstream's programs. */
  readonly programs?: ReadonlyMap<string, Registry>;
  /** Components that serve their metrics themselves. */
  readonly components?: readonly ComponentAddress[];
  /** Source of custom and external metrics. Absent: custom metrics come from pods, and there are no external ones. */
  readonly prometheus?: PrometheusConfig;
  /** Absent: the application serves no APIs. */
  readonly server?: ServerConfig;
}
