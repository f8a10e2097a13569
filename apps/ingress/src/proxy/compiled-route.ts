import { type Route } from '../table/routing-table';
import { Expression } from '../table/expression';
import { networkMatcher } from '../table/networks';
import { type Request } from './exchange';
import { conditionMatcher } from './policies/conditions';

type AddressTest = (address: string) => boolean;

/** A route with what it needs for each request. */
export class CompiledRoute {
  readonly expression: Expression | undefined;
  readonly canaryPattern: Expression | undefined;
  readonly subjectPattern: Expression | undefined;
  readonly locationPattern: Expression | undefined;
  /** Each tests a client's address. Undefined if the route has no such list. */
  readonly isAllowed: AddressTest | undefined;
  readonly isDenied: AddressTest | undefined;
  readonly isUnlimited: AddressTest | undefined;
  /** Requests so far, for weights. */
  count = 0;
  private readonly conditions: ((request: Request) => boolean) | undefined;

  constructor(readonly route: Route) {
    const { path, conditions, allowedClients, deniedClients, canary, clientCertificate, locationRewrite, rateLimits } =
      route;
    // `.` matches a line feed, too. Otherwise `%0a` in a path would lead past its rule.
    if (path.type === 'expression') this.expression = new Expression(`(?s)^${path.value}`, false);
    if (conditions !== undefined) this.conditions = conditionMatcher(conditions);
    if (canary?.headerPattern !== undefined) this.canaryPattern = new Expression(canary.headerPattern);
    if (allowedClients !== undefined) this.isAllowed = networkMatcher(allowedClients);
    if (deniedClients !== undefined) this.isDenied = networkMatcher(deniedClients);
    if (rateLimits !== undefined) this.isUnlimited = networkMatcher(rateLimits.exemptClients);
    if (clientCertificate?.subjectPattern !== undefined)
      this.subjectPattern = new Expression(clientCertificate.subjectPattern);
    if (locationRewrite?.isExpression === true) this.locationPattern = new Expression(locationRewrite.from);
  }

  /** Whether the conditions besides the path apply. */
  matches(request: Request): boolean {
    return this.conditions?.(request) !== false;
  }
}
