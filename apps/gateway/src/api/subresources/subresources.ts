import { Inject, Injectable } from '@nestjs/common';
import { type Clock } from '#machinery';
import { AdmissionChain } from '../../admission/admission';
import { admitConnection } from '../../admission/connect';
import { type Authorizer, AUTHORIZER } from '../../auth/authz/attributes';
import { RbacAuthorizer } from '../../auth/authz/rbac-authorizer';
import { CLOCK } from '../../core/tokens';
import { ProxyHandler } from '../../extensions/proxy/proxy-handler';
import { accessReviewHandler, rulesReviewHandler } from '../reviews/access-reviews';
import { selfSubjectReviewHandler, TokenReviewHandler } from '../reviews/authentication-reviews';
import { type SubresourceHandler } from '../subresource-handler';
import { BindingHandler } from './binding';
import { ComponentStatusHandler } from './component-statuses';
import { EvictionHandler } from './eviction';
import { LogHandler } from './pod-log';
import { ScaleHandler } from './scale';
import { TokenHandler } from './token';
import { WithoutUpgradeHandler } from './without-upgrade';

/**
 * Handlers for resources and subresources that are not stored objects, by `group/resource[/subresource]`. A star instead
 * of group and resource applies to all resources.
 */
@Injectable()
export class Subresources extends Map<string, SubresourceHandler> {
  constructor(
    binding: BindingHandler,
    componentStatuses: ComponentStatusHandler,
    eviction: EvictionHandler,
    log: LogHandler,
    scale: ScaleHandler,
    token: TokenHandler,
    tokenReview: TokenReviewHandler,
    proxyHandler: ProxyHandler,
    withoutUpgrade: WithoutUpgradeHandler,
    admission: AdmissionChain,
    rbac: RbacAuthorizer,
    @Inject(AUTHORIZER) authorizer: Authorizer,
    @Inject(CLOCK) clock: Clock,
  ) {
    const now = (): number => clock.now();
    const proxy = withAdmission(proxyHandler, admission);
    const stream = withAdmission(withoutUpgrade, admission);
    super([
      ['*/scale', scale],
      ['/bindings', binding],
      ['/componentstatuses', componentStatuses],
      ['/pods/binding', binding],
      ['/pods/eviction', eviction],
      ['/pods/exec', stream],
      ['/pods/attach', stream],
      ['/pods/portforward', stream],
      ['/pods/log', log],
      ['/nodes/proxy', proxy],
      ['/pods/proxy', proxy],
      ['/services/proxy', proxy],
      ['/serviceaccounts/token', token],
      ['authorization.k8s.io/subjectaccessreviews', accessReviewHandler(authorizer, 'subject', now)],
      ['authorization.k8s.io/localsubjectaccessreviews', accessReviewHandler(authorizer, 'subject', now)],
      ['authorization.k8s.io/selfsubjectaccessreviews', accessReviewHandler(authorizer, 'self', now)],
      ['authorization.k8s.io/selfsubjectrulesreviews', rulesReviewHandler(rbac)],
      ['authentication.k8s.io/tokenreviews', tokenReview],
      ['authentication.k8s.io/selfsubjectreviews', selfSubjectReviewHandler(now)],
    ]);
  }
}

/** Asks webhooks and policies before the handler connects. */
function withAdmission(handler: SubresourceHandler, admission: AdmissionChain): SubresourceHandler {
  const wrap = (handle: SubresourceHandler['connect']): SubresourceHandler['connect'] =>
    handle &&
    (async (request, info, resource) => {
      const { warnings } = await admitConnection(admission, request, info, resource);
      const result = await handle.call(handler, request, info, resource);
      return { ...result, warnings: [...warnings, ...(result.warnings ?? [])] };
    });
  const { get, create, connect } = handler;
  return { get: wrap(get), create: wrap(create), connect: wrap(connect) };
}
