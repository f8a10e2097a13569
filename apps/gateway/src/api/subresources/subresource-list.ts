import { type Clock } from '#machinery';
import { type TokenIssuer } from '#pki';
import { type AdmissionChain } from '../../admission/admission';
import { admitConnection } from '../../admission/connect';
import { type Authenticator } from '../../auth/authn/authenticator';
import { type ServiceAccountTokenAuthenticator } from '../../auth/authn/service-account-tokens';
import { type Authorizer } from '../../auth/authz/attributes';
import { type RbacAuthorizer } from '../../auth/authz/rbac-authorizer';
import { type Reader } from '../../storage/registry/reader';
import { type Writer } from '../../storage/registry/writer';
import { accessReviewHandler, rulesReviewHandler } from '../reviews/access-reviews';
import { selfSubjectReviewHandler, tokenReviewHandler } from '../reviews/authentication-reviews';
import { type ProxyHandler } from '../../extensions/proxy/proxy-handler';
import { type NodeConnection } from '../../extensions/proxy/node-connection';
import { logHandler } from './pod-log';
import { withoutUpgradeHandler } from './without-upgrade';
import { bindingHandler } from './binding';
import { componentStatusHandler } from './component-statuses';
import { evictionHandler } from './eviction';
import { scaleHandler } from './scale';
import { tokenHandler } from './token';
import { type ResourceHandlers } from '../resource-handlers';
import { type ResourceTable } from '../../core/resources/resource-table';
import { type SubresourceHandler } from '../subresource-handler';

export interface SubresourceDependencies {
  readonly table: ResourceTable;
  readonly reader: Reader;
  readonly writer: Writer;
  readonly handlers: ResourceHandlers;
  readonly rbac: RbacAuthorizer;
  readonly authorizer: Authorizer;
  readonly admission: AdmissionChain;
  readonly authenticator: Authenticator;
  readonly serviceAccountTokens: ServiceAccountTokenAuthenticator;
  readonly tokenIssuer: TokenIssuer;
  readonly audiences: readonly string[];
  readonly nodes: NodeConnection;
  readonly proxy: ProxyHandler;
  readonly clock: Clock;
}

/**
 * Handlers for resources and subresources that are not stored objects, by `group/resource[/subresource]`. A star instead
 * of group and resource applies to all resources.
 */
export function subresourceHandlers(deps: SubresourceDependencies): ReadonlyMap<string, SubresourceHandler> {
  const { rbac, authorizer, authenticator, serviceAccountTokens, audiences, clock } = deps;
  const binding = bindingHandler(deps);
  const now = (): number => clock.now();
  const admitted = (handler: SubresourceHandler): SubresourceHandler => withAdmission(handler, deps.admission);
  const proxy = admitted(deps.proxy);
  return new Map<string, SubresourceHandler>([
    ['*/scale', scaleHandler(deps)],
    ['/bindings', binding],
    ['/componentstatuses', componentStatusHandler(deps)],
    ['/pods/binding', binding],
    ['/pods/eviction', evictionHandler(deps)],
    ['/pods/exec', admitted(withoutUpgradeHandler(deps, true))],
    ['/pods/attach', admitted(withoutUpgradeHandler(deps, true))],
    ['/pods/portforward', admitted(withoutUpgradeHandler(deps, false))],
    ['/pods/log', logHandler(deps)],
    ['/nodes/proxy', proxy],
    ['/pods/proxy', proxy],
    ['/services/proxy', proxy],
    ['/serviceaccounts/token', tokenHandler(deps)],
    ['authorization.k8s.io/subjectaccessreviews', accessReviewHandler(authorizer, 'subject', now)],
    ['authorization.k8s.io/localsubjectaccessreviews', accessReviewHandler(authorizer, 'subject', now)],
    ['authorization.k8s.io/selfsubjectaccessreviews', accessReviewHandler(authorizer, 'self', now)],
    ['authorization.k8s.io/selfsubjectrulesreviews', rulesReviewHandler(rbac)],
    ['authentication.k8s.io/tokenreviews', tokenReviewHandler(authenticator, serviceAccountTokens, audiences, now)],
    ['authentication.k8s.io/selfsubjectreviews', selfSubjectReviewHandler(now)],
  ]);
}

/** Asks webhooks and policies before the handler connects. */
function withAdmission(handler: SubresourceHandler, admission: AdmissionChain): SubresourceHandler {
  const wrap = (handle: SubresourceHandler['connect']): SubresourceHandler['connect'] =>
    handle &&
    (async (request, info, resource) => {
      const { warnings } = await admitConnection(admission, request, info, resource);
      const result = await handle(request, info, resource);
      return { ...result, warnings: [...warnings, ...(result.warnings ?? [])] };
    });
  const { get, create, connect } = handler;
  return { get: wrap(get), create: wrap(create), connect: wrap(connect) };
}
