/** Who is signed in, and to which cluster, as the server of the dashboard says. */
export interface Session {
  user: { name: string; groups: string[] };
  csrfToken: string;
  cluster: string;
  version: string;
  /** Whether the cluster was created with `nestor server init`. Others have no servers, backups or replicated volumes. */
  hasServers: boolean;
  /** False if browsers reach only the dashboard's own port. */
  forwardsPorts: boolean;
}

export type Credentials = { token: string } | { kubeconfig: string } | { code: string };

export class SignInError extends Error {
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

const headers = { accept: 'application/json', 'content-type': 'application/json' };

/** How one can sign in, apart from a token or kubeconfig. */
export interface SignInOptions {
  oidc?: boolean;
}

/** The present session, or how to get one. */
export async function fetchSession(): Promise<Session | SignInOptions> {
  const response = await fetch('/api/session', { headers: { accept: headers.accept } });
  if (response.status === 401) return (await response.json().catch(() => ({}))) as SignInOptions;
  return readSession(response);
}

export async function signIn(credentials: Credentials): Promise<Session> {
  return readSession(await fetch('/api/session', { method: 'POST', headers, body: JSON.stringify(credentials) }));
}

export async function signOut({ csrfToken }: Session): Promise<void> {
  await fetch('/api/session', { method: 'DELETE', headers: { 'x-csrf-token': csrfToken } });
}

async function readSession(response: Response): Promise<Session> {
  if (response.ok) return (await response.json()) as Session;
  const body = (await response.json().catch(() => ({}))) as { message?: unknown };
  throw new SignInError(response.status, typeof body.message === 'string' ? body.message : response.statusText);
}
