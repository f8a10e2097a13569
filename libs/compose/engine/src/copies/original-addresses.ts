// A copy gets other ports and names than its original, but its variables are not rewritten.
import { type Secret } from '#api';
import { objectName, type Project, type Service } from '#compose';
import { nameRisk, type Risk } from '#plans';
import { findWorkload, uses } from '../control/removal';
import { type CopyRecord } from '../state/copy-host';
import { containersOf } from '../state/image-facts';
import { asJob, type LiveObject } from '../state/project-objects';

/** The names under which a browser or a container reaches the ports of this machine. */
const portOfMachine =
  /(?<![\w.-])(?:localhost|127\.0\.0\.1|\[::1\]|host\.docker\.internal|host\.containers\.internal):(\d+)/g;

/**
 * The variables through which a copy would read and write the data of its original. A value that the copy's service already has was
 * accepted before. A value may have a password, so a risk shows only the address.
 * @param project with the published ports of its files
 */
export function findOriginalAddresses(project: Project, copy: CopyRecord, owned: readonly LiveObject[]): Risk[] {
  const risks = project.selected.flatMap((service) => {
    const deployed = listDeployedValues(service, owned);
    return listVariables(project.services[service]).flatMap(([variable, value]) => {
      const address = value && findAddress(value, project, copy.originalNamespace);
      if (!address || deployed.some((one) => one.includes(address))) return [];
      return {
        name: nameRisk('original-address', service, variable),
        harm: `The variable ${variable} of ${service} has the address ${address}, which leads to the original and not to the copy`,
        safeWay: "Use a service's name as the host, or give the variable another value for the copy",
      };
    });
  });
  return [...new Map(risks.map((risk) => [risk.harm, risk])).values()];
}

/** The variables of a service and of all its hooks. */
function listVariables(service: Service = {}) {
  const { pre_start: preStart = [], post_start: postStart = [], pre_stop: preStop = [] } = service;
  return [service, ...preStart, ...postStart, ...preStop].flatMap(({ environment = {} }) =>
    Object.entries(environment),
  );
}

function findAddress(value: string, project: Project, namespace: string): string | undefined {
  const published = Object.values(project.services).flatMap(({ ports = [] }) => ports.map((one) => one.published));
  const isPublished = (port: number): boolean =>
    published.some((range) => {
      const [first = 0, last = first] = (range ?? '').split('-').map(Number);
      return first > 0 && port >= first && port <= last;
    });
  const withPort = value.matchAll(portOfMachine).find(([, port]) => isPublished(Number(port)));
  const services = Object.keys(project.services).map((name) => objectName(name));
  const name = new RegExp(
    String.raw`(?<![\w.-])(?:${services.join('|')})\.${RegExp.escape(namespace)}(?:\.localhost|\.svc[\w.]*|(?=:\d))(?![\w.-])`,
  );
  return withPort?.[0] ?? name.exec(value)?.[0];
}

function listDeployedValues(service: string, owned: readonly LiveObject[]): string[] {
  const workload = findWorkload(service, owned);
  if (workload === undefined) return [];
  const secrets = owned.filter((one) => one.kind === 'Secret' && uses(workload, one)) as Secret[];
  return [
    ...containersOf(asJob(workload).spec?.template).flatMap(({ env = [], lifecycle = {} }) => [
      ...env.map(({ value = '' }) => value),
      JSON.stringify(lifecycle),
    ]),
    ...secrets.flatMap(({ data = {} }) => Object.values(data).map((one) => Buffer.from(one, 'base64').toString())),
  ];
}
