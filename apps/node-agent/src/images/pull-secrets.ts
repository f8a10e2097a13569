import { type Secret } from '#api';
import { type ImageCredentials } from '#images';
import { type DeepReadonly } from '#machinery';
import { repositoryOf } from './image-name';
import { isRegistryMatch } from './registry-pattern';

/** An entry of a Docker configuration file. */
interface AuthEntry {
  /** base64 of `username:password`; takes precedence over the two fields. */
  readonly auth?: string;
  readonly username?: string;
  readonly password?: string;
}

interface Login {
  readonly username: string;
  readonly password: string;
}

const dockerHub = 'docker.io';
/** Names under which `docker login` and others save credentials for Docker Hub. */
const dockerHubAliases = ['index.docker.io', 'registry-1.docker.io'];
/** The address that `docker login` sends to an engine for Docker Hub; engines do not accept `docker.io`. */
const dockerHubAddress = 'https://index.docker.io/v1/';

/**
 * All credentials in the Secrets that match an image, in the order in which the kubelet tries them: more specific patterns first, then the order of the
 * Secrets. An empty entry means an anonymous pull and is left out. Secrets of other types than `kubernetes.io/dockerconfigjson` and
 * `kubernetes.io/dockercfg` are ignored.
 * @throws Error if a Secret is malformed, which fails the pull as upstream
 */
export function credentialsFor(image: string, secrets: readonly DeepReadonly<Secret>[]): readonly ImageCredentials[] {
  const logins = new Map<string, Login[]>();
  for (const secret of secrets) {
    for (const [location, entry] of Object.entries(authEntries(secret))) {
      const pattern = patternOf(location);
      logins.set(pattern, [...(logins.get(pattern) ?? []), loginOf(entry, secret)]);
    }
  }
  const repository = repositoryOf(image);
  const [registry = ''] = repository.split('/');
  // Reversed, `r.io/team` comes before `r.io`.
  const patterns = [...logins.keys()].sort().reverse();
  const matching = patterns.filter((pattern) => isRegistryMatch(pattern, repository));
  const found = matching.length === 0 && registry === dockerHub ? dockerHubAliases : matching;
  const serverAddress = registry === dockerHub ? dockerHubAddress : registry;
  return found
    .flatMap((pattern) => logins.get(pattern) ?? [])
    .filter(({ username, password }) => username !== '' || password !== '')
    .map((login) => ({ ...login, serverAddress }));
}

function authEntries({ type, data = {}, metadata }: DeepReadonly<Secret>): Readonly<Record<string, AuthEntry>> {
  const key = { 'kubernetes.io/dockerconfigjson': '.dockerconfigjson', 'kubernetes.io/dockercfg': '.dockercfg' }[
    type ?? ''
  ];
  const encoded = key === undefined ? undefined : data[key];
  if (encoded === undefined || encoded === '') return {};
  try {
    const parsed = JSON.parse(Buffer.from(encoded, 'base64').toString('utf8')) as Readonly<Record<string, unknown>>;
    return ((key === '.dockercfg' ? parsed : parsed['auths']) ?? {}) as Readonly<Record<string, AuthEntry>>;
  } catch (error) {
    throw new Error(`image pull secret "${metadata?.name}" is not valid JSON`, { cause: error });
  }
}

/** The location without its scheme. `/v1/` and `/v2/` mean the whole registry, as for Docker. */
function patternOf(location: string): string {
  const [host = '', ...steps] = location.replace(/^https?:\/\//, '').split('/');
  if (steps[0] === 'v1' || steps[0] === 'v2') steps.shift();
  const path = steps.join('/');
  return path === '' ? host : `${host}/${path}`;
}

function loginOf(entry: AuthEntry | null, { metadata }: DeepReadonly<Secret>): Login {
  const { auth = '', username = '', password = '' } = entry ?? {};
  if (auth === '') return { username, password };
  const text = Buffer.from(auth, 'base64').toString('utf8');
  const colon = text.indexOf(':');
  if (colon < 0) throw new Error(`image pull secret "${metadata?.name}": unable to parse auth field`);
  return { username: text.slice(0, colon), password: text.slice(colon + 1) };
}
