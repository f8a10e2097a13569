import { CreateSessions1766500000000 } from './1766500000000-create-sessions';
import { CreateHistory1766510000000 } from './1766510000000-create-history';
import { AddTraffic1766520000000 } from './1766520000000-add-traffic';
import { HideSecretAnnotations1766530000000 } from './1766530000000-hide-secret-annotations';
import { AddStorage1766540000000 } from './1766540000000-add-storage';
import { AddNamespaceUid1766550000000 } from './1766550000000-add-namespace-uid';

/** Ordered by timestamp. Never edit a released migration: add a new one. */
export const migrations = [
  CreateSessions1766500000000,
  CreateHistory1766510000000,
  AddTraffic1766520000000,
  HideSecretAnnotations1766530000000,
  AddStorage1766540000000,
  AddNamespaceUid1766550000000,
];
