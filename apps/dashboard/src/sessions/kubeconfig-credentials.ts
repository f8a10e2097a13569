import { dataIn, findEntry, impersonationOf, KubeconfigError, listIn, parseKubeconfig, textIn } from '#client';
import { badRequest } from '#machinery';
import { type Credentials } from '../cluster/credentials';

/**
 * The credentials of the current user in a kubeconfig. Its server is ignored: the dashboard only connects to its own cluster.
 * @throws BadRequest that says what is missing
 */
export function credentialsOf(text: string): Promise<Credentials> {
  return readCredentials(text).catch((error: unknown) => {
    throw error instanceof KubeconfigError ? badRequest(error.message) : error;
  });
}

async function readCredentials(text: string): Promise<Credentials> {
  const config = await parseKubeconfig('the text', text, false);
  const [first, second] = listIn(config, 'contexts');
  const onlyName = first && !second ? (textIn({ ...config, fields: first }, 'name') ?? '') : undefined;
  const name = textIn(config, 'current-context') ?? onlyName;
  if (name === undefined) throw badRequest('the kubeconfig has no current user');
  const user = findEntry([config], 'user', textIn(findEntry([config], 'context', name), 'user') ?? '');
  if (impersonationOf(user) !== undefined) {
    throw badRequest('the dashboard cannot impersonate: use a kubeconfig without "as"');
  }
  if (['client-certificate', 'client-key', 'tokenFile'].some((field) => textIn(user, field))) {
    throw badRequest('the kubeconfig refers to files: use the output of kubectl config view --raw --flatten');
  }
  // An API server that gets both goes by the certificate.
  const [certificatePem, keyPem] = [dataIn(user, 'client-certificate'), dataIn(user, 'client-key')];
  if (certificatePem && keyPem) return { certificatePem, keyPem };
  const token = textIn(user, 'token');
  if (token) return { token };
  if ('exec' in user.fields || 'auth-provider' in user.fields) {
    throw badRequest('the kubeconfig runs a program to sign in: use the token that the program prints');
  }
  throw badRequest('the current user of the kubeconfig has neither a token nor a client certificate');
}
