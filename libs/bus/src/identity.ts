import { apiSubject, base32 } from './event-message';

export interface BusIdentity {
  readonly user: string;
  /** The current credentials. Called for every connection. */
  credentials(): BusCredentials;
  /** Calls the listener when there are new credentials, so that the bus reconnects. @returns a function that removes the listener */
  onRenewed(listener: () => void): () => void;
}

export interface BusCredentials {
  /** A user's JWT, which expires. */
  readonly token: string;
  /** `SU…`. Secret. */
  readonly seed: string;
}

/** Prefix of the subjects for responses to a user. Only this user may subscribe to them. */
export function inboxPrefix(user: string): string {
  return `_INBOX_${base32(user)}`;
}

/** Subjects that a component may publish to: requests with its own identity and the identities in `actsAs`. */
export function requestSubjects(user: string, actsAs: readonly string[]): string[] {
  return [user, ...actsAs].map((as) => apiSubject(as, user));
}

/**
 * Whether the reply subject is in the inbox of the sender, which is the third token of the subject. Servers must not respond anywhere else: they
 * may publish to subjects that their callers may not, and a caller could name one of these.
 */
export function isReplyToSender(subject: string, reply: string): boolean {
  const sender = subject.split('.')[2];
  return sender !== undefined && reply.startsWith(`_INBOX_${sender}.`);
}
