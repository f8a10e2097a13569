import { type ObjectClient, type ReleaseReference } from '#client';

export interface ReleaseControllerConfig {
  /** A client whose requests have the rights of the release's author. */
  readonly clientForAuthorOf: (release: ReleaseReference) => ObjectClient;
  /** When the store last went back in time, in RFC 3339. */
  readonly recoveredAt?: string;
}
