import { type IPAddress, type ServiceCIDR, resources } from '#api';
import { keepMetadata } from '../common/status';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { type ResourceStrategy } from '../strategy';
import { canonicalAddressProblem } from '../validation/address-forms';
import { ipAddressValidation, serviceCidrValidation } from './address-range-validation';

export const serviceCidrs: ResourceStrategy<ServiceCIDR> = {
  resource: resources.serviceCIDRs,
  ...serviceCidrValidation,
  subresources: { status: { prepareForUpdate: keepMetadata } },
  generation: 'none',
  table: tableOf(resources.serviceCIDRs, [
    nameColumn,
    { name: 'CIDRs', about: '.spec.cidrs', cell: ({ spec }) => (spec?.cidrs ?? []).join(',') },
    ageColumn,
  ]),
};

export const ipAddresses: ResourceStrategy<IPAddress> = {
  resource: resources.ipAddresses,
  ...ipAddressValidation,
  nameRule: (name) => {
    const problem = canonicalAddressProblem(name);
    return problem === undefined ? [] : [problem];
  },
  table: tableOf(resources.ipAddresses, [
    nameColumn,
    {
      name: 'ParentRef',
      about: '.spec.parentRef',
      cell: ({ spec }) => {
        const { group = '', resource, namespace = '', name } = spec?.parentRef ?? { resource: '', name: '' };
        return [group === '' ? resource : `${resource}.${group}`, namespace, name]
          .filter((part) => part !== '')
          .join('/');
      },
    },
  ]),
};
