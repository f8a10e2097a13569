import { type PodSpec, type WindowsSecurityContextOptions } from '#api';
import { type DeepReadonly, field, type FieldError, type FieldPath } from '#machinery';
import { dnsSubdomain, each, invalids } from '../validation/checks';

/** Nestor has no Windows nodes, but a kubelet on Windows may join. */
export function validateWindowsOptions(
  options: DeepReadonly<WindowsSecurityContextOptions> | undefined,
  path: FieldPath,
): FieldError[] {
  const { gmsaCredentialSpecName: name, gmsaCredentialSpec: spec, runAsUserName: user } = options ?? {};
  const specProblems = [
    ...(spec === '' ? ['gmsaCredentialSpec cannot be an empty string'] : []),
    ...(Buffer.byteLength(spec ?? '') > 64 * 1024 ? ['gmsaCredentialSpec size must be under 64 KiB'] : []),
  ];
  return [
    ...(name === undefined ? [] : dnsSubdomain(name, path.child('gmsaCredentialSpecName'))),
    ...invalids(specProblems, path.child('gmsaCredentialSpec'), spec),
    ...(user === undefined ? [] : invalids(userProblems(user), path.child('runAsUserName'), user)),
  ];
}

const netBiosName = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const dnsName = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?(?:\.[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?)*$/i;

/** @param name `user` or `domain\user` */
function userProblems(name: string): string[] {
  if (name === '') return ['runAsUserName cannot be an empty string'];
  if (/\p{Cc}/u.test(name)) return ['runAsUserName cannot contain control characters'];
  const [user = '', domain, ...more] = name.split('\\').reverse();
  if (more.length > 0) return ['runAsUserName cannot contain more than one backslash'];
  const rules: readonly (readonly [isBroken: boolean, text: string])[] = [
    [(domain?.length ?? 0) >= 256, 'Domain length must be under 256 characters'],
    [
      domain !== undefined && !netBiosName.test(domain) && !dnsName.test(domain),
      "Domain doesn't match the NetBios nor the DNS format",
    ],
    [user === '', 'User cannot be empty'],
    [user.length > 104, 'User length must not be longer than 104 characters'],
    [/^[. ]+$/.test(user), 'User cannot contain only periods or spaces'],
    [/["/:;|=,+*?<>@[\]]/.test(user), 'User cannot contain the following characters: "/\\:;|=,+*?<>@[]'],
  ];
  return rules.filter(([isBroken]) => isBroken).map(([, text]) => `runAsUserName's ${text}`);
}

/** Either all containers of a pod are host processes, in the host's network, or none is. */
export function validateHostProcess(spec: DeepReadonly<PodSpec>, path: FieldPath): FieldError[] {
  const ofPod = spec.securityContext?.windowsOptions?.hostProcess;
  const found = new Set<boolean>();
  const errors = (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) =>
    each(spec[list], path.child(list), ({ securityContext }, place) => {
      const own = securityContext?.windowsOptions?.hostProcess;
      found.add(own ?? ofPod ?? false);
      if (own === undefined || ofPod === undefined || own === ofPod) return [];
      const text = `pod hostProcess value must be identical if both are specified, was ${ofPod}`;
      return [field.invalid(place.child('securityContext', 'windowsOptions', 'hostProcess'), own, text)];
    }),
  );
  if (!found.has(true)) return errors;
  if (found.has(false)) {
    const text = 'If pod contains any hostProcess containers then all containers must be HostProcess containers';
    errors.push(field.invalid(path, '', text));
  }
  if (spec.hostNetwork !== true) {
    const text = 'hostNetwork must be true if pod contains any hostProcess containers';
    errors.push(field.invalid(path.child('hostNetwork'), false, text));
  }
  return errors;
}
