import { type Secret, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, InjectClock, type ReconcileResult, Reconciler } from '#controller';
import { type Clock, type Stored, hasReason, objectKey } from '#machinery';
import { isTokenSecret, tokenExpiration } from './token-secret';

/** Timers are limited to 2³¹ ms. */
const longestWaitMs = 86_400_000;

/** Deletes expired bootstrap tokens (`tokencleaner`). */
@Reconciler({ for: resources.secrets, only: isTokenSecret, name: 'token_cleaner' })
export class TokenCleanerReconciler implements Reconciler<Secret> {
  constructor(
    @InjectClient('token-cleaner') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
  ) {}

  async reconcile(cached: Stored<Secret>): Promise<ReconcileResult | void> {
    const name = objectKey(cached);
    try {
      const secret = await this.client.get(resources.secrets, name);
      const waitMs = tokenExpiration(secret) - this.clock.now();
      if (waitMs === Infinity) return;
      if (waitMs > 0) return { requeueAfterMs: Math.min(waitMs, longestWaitMs) };
      const { uid, resourceVersion } = secret.metadata ?? {};
      // With the resourceVersion, since the expiration may have been extended in the meantime.
      await this.client.delete(resources.secrets, name, { preconditions: { uid, resourceVersion } });
    } catch (error) {
      // Already deleted; or changed, which causes another `reconcile`.
      if (!hasReason(error, 'NotFound', 'Conflict')) throw error;
    }
  }
}
