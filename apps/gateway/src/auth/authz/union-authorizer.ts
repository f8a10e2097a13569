import { Injectable } from '@nestjs/common';
import { busCredentialsPath, busObjectsPath, busReplayPath } from '#bus';
import { partsPath, replicaStatePath } from '#bus/usage';
import { problemsPath } from '#diagnosis';
import { siteRecordsPath, siteVisitPath } from '#inspection/sites';
import { type Attributes, type Authorizer, type Verdict } from './attributes';
import { NodeAuthorizer } from './node/node-authorizer';
import { RbacAuthorizer } from './rbac-authorizer';
import { TeamAuthorizer } from './team-authorizer';

/** Everybody may call these paths, since their handlers check the user. */
const selfCheckingPaths = [
  busCredentialsPath,
  busObjectsPath,
  busReplayPath,
  problemsPath,
  partsPath,
  replicaStatePath,
  siteRecordsPath,
  siteVisitPath,
];

/**
 * Asks the authorizers in order; the first that allows decides. A denial has the reasons of all of them, as upstream's
 * union.
 */
@Injectable()
export class UnionAuthorizer implements Authorizer {
  private readonly authorizers: readonly Authorizer[];

  constructor(nodes: NodeAuthorizer, rbac: RbacAuthorizer, teams: TeamAuthorizer) {
    this.authorizers = [nodes, rbac, teams];
  }

  authorize(attributes: Attributes): Verdict {
    if (!attributes.isResourceRequest && selfCheckingPaths.includes(attributes.path))
      return { allowed: true, reason: '' };
    const reasons: string[] = [];
    for (const authorizer of this.authorizers) {
      const verdict = authorizer.authorize(attributes);
      if (verdict.allowed) return verdict;
      if (verdict.reason !== '') reasons.push(verdict.reason);
    }
    return { allowed: false, reason: reasons.join('\n') };
  }
}
