import { type APIService, resources } from '#api';
import { type DeepReadonly, findCondition, isPathSegmentName } from '#machinery';
import { keepMetadata } from '../common/status';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { type ResourceStrategy } from '../strategy';
import { apiServiceValidation, validateApiServiceStatus } from './api-service-validation';

const HTTPS_PORT = 443;

export const apiServices: ResourceStrategy<APIService> = {
  resource: resources.apiServices,
  nameRule: (name) => isPathSegmentName(name),
  ...apiServiceValidation,

  setDefaults({ spec }) {
    if (spec?.service !== undefined) spec.service.port ??= HTTPS_PORT;
  },

  prepareForCreate: (service, { now }) => reportLocal(service, now),
  prepareForUpdate(service, old, { now }) {
    // A patch keeps Nestor's CA, which the other server's certificate is not from.
    if (isStandIn(old) && !isStandIn(service) && service.spec?.caBundle === old.spec?.caBundle)
      delete service.spec?.caBundle;
    reportLocal(service, now);
  },
  isStandIn,

  subresources: { status: { prepareForUpdate: keepMetadata, validateUpdate: validateApiServiceStatus } },
  resetFields: { '': ['status'], status: ['metadata', 'spec'] },
  generation: 'none',
  allowUnconditionalUpdate: false,

  table: tableOf(resources.apiServices, [
    nameColumn,
    {
      name: 'Service',
      about: 'The service that serves it, or that it is this server.',
      cell: ({ spec }) =>
        spec?.service === undefined ? 'Local' : `${spec.service.namespace ?? ''}/${spec.service.name ?? ''}`,
    },
    {
      name: 'Available',
      about: 'Whether the API can be used, and if not, why.',
      cell: ({ status }) => {
        const condition = findCondition(status, 'Available');
        if (condition === undefined) return 'Unknown';
        return condition.status === 'True' ? 'True' : `${condition.status} (${condition.reason ?? ''})`;
      },
    },
    ageColumn,
  ]),
};

/** APIs that the gateway serves itself are available without a check. */
function reportLocal(apiService: APIService, now: string): void {
  const { spec, status } = apiService;
  if (spec?.service !== undefined || status?.conditions?.some(({ reason }) => reason === 'Local') === true) return;
  apiService.status = {
    conditions: [
      {
        type: 'Available',
        status: 'True',
        lastTransitionTime: now,
        reason: 'Local',
        message: 'Local APIServices are always available',
      },
    ],
  };
}

/** Nestor serves the APIs of metrics-server and of the adapters for custom metrics. */
function isStandIn({ spec }: DeepReadonly<APIService>): boolean {
  return spec?.service?.namespace === 'kube-system' && spec.service.name === 'nestor-metrics';
}
