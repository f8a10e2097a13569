import { type Attributes, type Authorizer, type Verdict } from './attributes';

/**
 * Asks the authorizers in order; the first that allows decides. A denial has the reasons of all of them, as upstream's
 * union.
 */
export class UnionAuthorizer implements Authorizer {
  constructor(private readonly authorizers: readonly Authorizer[]) {}

  authorize(attributes: Attributes): Verdict {
    const reasons: string[] = [];
    for (const authorizer of this.authorizers) {
      const verdict = authorizer.authorize(attributes);
      if (verdict.allowed) return verdict;
      if (verdict.reason !== '') reasons.push(verdict.reason);
    }
    return { allowed: false, reason: reasons.join('\n') };
  }
}
