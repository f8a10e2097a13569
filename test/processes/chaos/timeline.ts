/** The revision of a response, or of a change whose response was lost. */
export interface TimedResponse {
  readonly what: string;
  /** Times as in `Operation`. */
  readonly call: number;
  readonly return: number;
  readonly revision: number;
  /** Whether the operation created this revision. */
  readonly isChange: boolean;
}

/**
 * Checks that the order of revisions agrees with real time. An operation that starts after another one has returned must see the
 * same or a later revision, and a change must create a later one. Together with the check that each response is correct at its
 * revision (`serializability.ts`) this shows strict serializability, without searching for an order.
 */
export function revisionOrderViolations(responses: readonly TimedResponse[]): string[] {
  const byReturn = responses.filter((response) => response.return !== Infinity).sort((a, b) => a.return - b.return);
  const byCall = [...responses].sort((a, b) => a.call - b.call);
  const violations: string[] = [];
  let newest: TimedResponse | undefined;
  let done = 0;
  for (const response of byCall) {
    for (; done < byReturn.length && byReturn[done]!.return < response.call; done++) {
      if (byReturn[done]!.revision > (newest?.revision ?? 0)) newest = byReturn[done];
    }
    if (newest === undefined || response.revision > newest.revision) continue;
    if (response.revision === newest.revision && !response.isChange) continue;
    violations.push(
      `started after ${JSON.stringify(newest)} had returned, but has an earlier revision: ${JSON.stringify(response)}`,
    );
  }
  return violations;
}
