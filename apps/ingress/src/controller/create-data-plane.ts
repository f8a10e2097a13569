import { once } from 'node:events';
import { createServer } from 'node:net';
import { ignoreCodes } from '#host';
import { type DataPlaneChoice } from '../config';
import { DataPlane, type DataPlaneConfig } from '../proxy/data-plane';
import { type ProxyDependencies } from '../proxy/proxy';
import { httpPort, httpsPort } from '../rules/ports';

/** The methods that both data planes have. */
export type AnyDataPlane = Pick<DataPlane, 'apply' | 'portOf' | 'stop'>;

async function hasIpv6(): Promise<boolean> {
  const probe = createServer().listen(0, '::');
  const opened = await once(probe, 'listening').catch(ignoreCodes('EAFNOSUPPORT', 'EPROTONOSUPPORT', 'EADDRNOTAVAIL'));
  probe.close();
  return opened !== undefined;
}

/** Chooses the data plane. Without a suitable nginx it is the built-in one. */
export async function createDataPlane(
  choice: DataPlaneChoice,
  wanted: DataPlaneConfig,
  dependencies: ProxyDependencies,
): Promise<AnyDataPlane> {
  const config = wanted.host === '::' && !(await hasIpv6()) ? { ...wanted, host: '0.0.0.0' } : wanted;
  if (choice === 'builtin') return new DataPlane(config, dependencies);
  const { logger } = dependencies;
  try {
    if (config.edge?.proxyProtocolFrom !== undefined)
      throw new Error('nginx would demand the PROXY protocol from all clients, also from pods');
    const { findNginx } = await import('../nginx/program.js');
    const program = await findNginx();
    if (choice === 'auto' && !program.hasHttp2Directive) {
      throw new Error(`nginx ${program.version} serves HTTP/2 only with TLS; versions from 1.25.1 on do without`);
    }
    const { NginxDataPlane } = await import('../nginx/nginx-data-plane.js');
    return new NginxDataPlane(config, dependencies, { program, ports: [httpPort, httpsPort] });
  } catch (error) {
    const { message: cause } = error as Error;
    logger[choice === 'auto' ? 'info' : 'warn']({ cause }, 'using the built-in data plane instead of nginx');
    return new DataPlane(config, dependencies);
  }
}
