import { type ClusterAccess } from '#client';
import { type HttpRequestError, sendRequest, systemCas } from '#http';
import { UserError } from '#machinery';
import { kubeconfig as kubeconfigText } from '#pki';

const RESPONSE_MS = 15_000;

/**
 * Exchanges the credentials for a link that signs in once. The dashboard's certificate must be of the cluster's authority, or one that this machine trusts.
 * @throws UserError
 */
export async function requestSignInLink(server: string, access: ClusterAccess): Promise<string> {
  const url = new URL('/api/session/links', server);
  const kubeconfig = signInKubeconfig(access);
  const unreachable = `the dashboard at ${server} cannot be reached`;
  // The credentials must never travel without TLS.
  if (url.protocol !== 'https:')
    throw new UserError(`${unreachable}: Protocol "${url.protocol}" not supported. Expected "https:"`);
  const { status, text } = await sendRequest(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ kubeconfig }),
    ca: [...(await systemCas(process.env)), ...(access.ca === undefined ? [] : [access.ca])],
    timeoutMs: RESPONSE_MS,
  }).catch((error: HttpRequestError) => {
    const reason = error.code === 'ETIMEDOUT' ? 'no response' : error.reason;
    throw new UserError(`${unreachable}: ${reason}`, { cause: error });
  });
  const { code, message } = parseResponse(text);
  if (status !== 201 || code === undefined)
    throw new UserError(`the dashboard at ${server} refuses the kubeconfig: ${message ?? `status ${status}`}`);
  return new URL(`/login#code=${code}`, server).href;
}

/** The dashboard gets only the credentials of the current context, since it reads no files and runs no plugins. */
function signInKubeconfig({ server, cert, key, token, impersonation }: ClusterAccess): string {
  if (impersonation !== undefined)
    throw new UserError(
      'the dashboard cannot impersonate; use a kubeconfig without "as", such as one of nestor user add',
    );
  if (cert && key) return kubeconfigText({ server, credentials: { certificatePem: cert, keyPem: key } });
  if (token) return kubeconfigText({ server, credentials: { token } });
  throw new UserError('the kubeconfig has neither a token nor a client certificate');
}

function parseResponse(body: string): { readonly code?: string; readonly message?: string } {
  try {
    const { code, message } = JSON.parse(body) as { readonly code?: unknown; readonly message?: unknown };
    return { ...(typeof code === 'string' ? { code } : {}), ...(typeof message === 'string' ? { message } : {}) };
  } catch {
    return {};
  }
}
