import { Injectable } from '@nestjs/common';
import { type IncomingMessage } from 'node:http';
import { resources } from '#api';
import { DelegatedAccess } from '#serving/access';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { TrustedProxies } from '#serving/extension-server';
import { forbidden, ignoring, isDns1123Label, unauthorized } from '#machinery';
import { type Incarnation, reviewInIncarnation } from '#teams';

/** The rights of a user who may read logs in one namespace, but not in all. */
export interface Membership {
  readonly incarnation: Incarnation;
  /** Asks the API whether the Namespace of the incarnation still exists. */
  isCurrent(): Promise<boolean>;
}

/** Lets users search the logs of the pods whose logs they may read with `kubectl logs`. */
@Injectable()
export class LogAccess {
  private readonly access: DelegatedAccess;

  constructor(
    private readonly proxies: TrustedProxies,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    this.access = new DelegatedAccess(dependencies);
  }

  /**
   * An undefined `namespace` means all namespaces. Fails with Forbidden.
   * @returns undefined for a user who may read the logs of all namespaces, and so of all their incarnations
   */
  async check(request: IncomingMessage, namespace = ''): Promise<Membership | undefined> {
    const user = this.proxies.userOf(request);
    if (user === undefined) throw unauthorized();
    const { name: username, uid, groups, extra } = user;
    const mayRead = (where: string, namespaceUid?: string): Promise<boolean> => {
      const resourceAttributes = { verb: 'get', resource: 'pods', subresource: 'log', namespace: where };
      return this.access.isAllowed({ username, uid, groups, extra }, { resourceAttributes }, namespaceUid);
    };
    if (await mayRead('')) return undefined;
    if (namespace === '') throw refusal(username, 'at the cluster scope');
    const denied = refusal(username, `in the namespace "${namespace}"`);
    // Another text could change the path of the request for the Namespace.
    if (isDns1123Label(namespace).length > 0) throw denied;
    const key = { namespace: '', name: namespace };
    const read = () => ignoring(this.dependencies.client.get(resources.namespaces, key), 'NotFound');
    const { incarnation } = await reviewInIncarnation(read, async (namespaceUid) => {
      if (!(await mayRead(namespace, namespaceUid))) throw denied;
    });
    return { incarnation, isCurrent: async () => (await read())?.metadata?.uid === incarnation[0]?.uid };
  }
}

function refusal(username: string, where: string): Error {
  const cause = `User "${username}" cannot get resource "pods/log" in API group "" ${where}`;
  return forbidden({ group: '', resource: 'pods/log' }, '', cause);
}
