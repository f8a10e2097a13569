import { type ExtensionService } from '#serving/extension-server';

export const metricsService: ExtensionService = {
  name: 'nestor-metrics',
  managedBy: 'metrics.nestor',
  description: 'metrics server',
};
