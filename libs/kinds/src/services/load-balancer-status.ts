import { type Ingress, type Service } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { type SubresourceStrategy } from '../strategy';
import { address, addressWarnings } from '../validation/address-forms';
import { isAddress } from '../validation/addresses';
import { dnsSubdomain, each, optionalOneOf } from '../validation/checks';

type Balanced = DeepReadonly<Ingress | Service>;

const path = FieldPath.of('status', 'loadBalancer', 'ingress');

/** The subresource `ingresses/status`. */
export const ingressStatus: SubresourceStrategy<Ingress> = { validateUpdate: validateAddresses, warningsOnUpdate };

export const serviceStatus: SubresourceStrategy<Service> = {
  validateUpdate(service, old) {
    const { ingress = [] } = service.status?.loadBalancer ?? {};
    if (ingress.length > 0 && service.spec?.type !== 'LoadBalancer') {
      return [field.forbidden(path, "may only be used when `spec.type` is 'LoadBalancer'")];
    }
    return [
      ...validateAddresses(service, old),
      ...each(ingress, path, ({ ip = '', ipMode }, place) =>
        ip === '' && ipMode !== undefined
          ? [field.forbidden(place.child('ipMode'), 'may not be specified when `ip` is not set')]
          : optionalOneOf(ipMode, ['Proxy', 'VIP'], place.child('ipMode')),
      ),
    ];
  },
  warningsOnUpdate,
};

function validateAddresses(object: Balanced, old: Balanced): FieldError[] {
  const stored = ingressOf(old).map(({ ip = '' }) => ip);
  return each(ingressOf(object), path, ({ ip = '', hostname = '' }, place) => [
    ...(ip === '' ? [] : address(ip, place.child('ip'), stored)),
    ...(hostname === '' ? [] : dnsSubdomain(hostname, place.child('hostname'))),
    ...(isAddress(hostname)
      ? [field.invalid(place.child('hostname'), hostname, 'must be a DNS name, not an IP address')]
      : []),
  ]);
}

/** Upstream's warnings name the list element instead of its field. */
function warningsOnUpdate(object: Balanced): string[] {
  return ingressOf(object).flatMap(({ ip = '' }, index) => addressWarnings(ip, path.index(index)));
}

function ingressOf({ status }: Balanced): readonly { readonly ip?: string; readonly hostname?: string }[] {
  return status?.loadBalancer?.ingress ?? [];
}
