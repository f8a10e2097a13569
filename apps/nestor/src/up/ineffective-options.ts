import { type UpOptions } from '../commands/up';

/** Notes on options of `nestor up` that differ from their defaults, and have no effect together with the others. */
export function ineffectiveOptions(options: UpOptions): string[] {
  const { ingress, federation } = options;
  const withoutIngress = 'without --ingress';
  const inFederation = 'with --federation, which runs no pods';
  const cases: readonly (readonly [isIneffective: boolean, option: string, reason: string])[] = [
    [!ingress && options.ingressHttpPort !== 80, '--ingress-http-port', withoutIngress],
    [!ingress && options.ingressHttpsPort !== 443, '--ingress-https-port', withoutIngress],
    [federation && options.runtime !== 'auto' && options.runtime !== 'fake', '--runtime', inFederation],
    [federation && options.nodes !== 1, '--nodes', inFederation],
    [federation && options.schedulerConfig !== undefined, '--scheduler-config', inFederation],
  ];
  return cases
    .filter(([isIneffective]) => isIneffective)
    .map(([, option, reason]) => `${option} has no effect ${reason}`);
}
