import { Injectable } from '@nestjs/common';
import { type IncomingMessage } from 'node:http';
import { DelegatedAccess } from '#serving/access';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { TrustedProxies } from '#serving/extension-server';
import { forbidden, unauthorized } from '#machinery';

/** Lets users search the logs of the pods whose logs they may read with `kubectl logs`. */
@Injectable()
export class LogAccess {
  private readonly access: DelegatedAccess;

  constructor(
    private readonly proxies: TrustedProxies,
    @InjectDependencies() dependencies: ControllerDependencies,
  ) {
    this.access = new DelegatedAccess(dependencies);
  }

  /** An undefined `namespace` means all namespaces. Fails with Forbidden. */
  async check(request: IncomingMessage, namespace = ''): Promise<void> {
    const user = this.proxies.userOf(request);
    if (user === undefined) throw unauthorized();
    const { name: username, uid, groups, extra } = user;
    const resourceAttributes = { verb: 'get', resource: 'pods', subresource: 'log', namespace };
    if (await this.access.isAllowed({ username, uid, groups, extra }, { resourceAttributes })) return;
    const where = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
    const cause = `User "${username}" cannot get resource "pods/log" in API group "" ${where}`;
    throw forbidden({ group: '', resource: 'pods/log' }, '', cause);
  }
}
