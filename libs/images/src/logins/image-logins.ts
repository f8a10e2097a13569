import { type Clock, errorMessage, getOrCreate } from '#machinery';
import { SettingsError } from '#process';
import { type Logger } from '#telemetry';
import { type ImageCredentials } from '../image-service';
import { parseReference, repositoryOf } from '../reference';
import { CredentialProvider } from './credential-provider';
import { loginFiles, loginsInFile } from './docker-logins';
import { type ProgramContext } from './login-program';
import { type ProviderConfig, readProviderConfig } from './provider-config';

/** The logins of a node, which all its pods may use. */
export interface ImageLogins {
  /**
   * The credentials to try for an image reference, in order. They are plain data, so another process may supply them. Rejects if
   * there are none and a source has failed; the message has no secrets, and an anonymous pull may still succeed.
   */
  credentialsFor(image: string): Promise<readonly ImageCredentials[]>;
}

/** The node agent's settings of these names. */
export interface LoginSettings {
  readonly DOCKER_LOGINS: boolean;
  readonly IMAGE_CREDENTIAL_PROVIDER_CONFIG: string | undefined;
  readonly IMAGE_CREDENTIAL_PROVIDER_BIN_DIR: string | undefined;
}

/**
 * The logins of this machine, in the kubelet's order: those of `docker login` and `podman login`, then credential providers.
 * Reads the files of logins for each lookup, so that a new login needs no restart.
 * @throws SettingsError
 */
export function createImageLogins(
  settings: LoginSettings,
  { clock, logger, ...context }: ProgramContext & { readonly clock: Clock; readonly logger: Logger },
): ImageLogins {
  const files = settings.DOCKER_LOGINS ? loginFiles(context.env) : [];
  const providers = providersOf(settings).map((config) => new CredentialProvider(config, context, clock));
  const lookUp = async (repository: string): Promise<readonly ImageCredentials[]> => {
    const results = await Promise.allSettled([
      ...files.map((file) => loginsInFile(file, repository, context)),
      ...providers.map((provider) => provider.credentialsFor(repository)),
    ]);
    const found = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
    const problems = results.flatMap((result) => (result.status === 'rejected' ? [errorMessage(result.reason)] : []));
    if (problems.length > 0 && found.length === 0) throw new Error(problems.join('; '));
    if (problems.length > 0) logger.warn({ repository, problems }, 'some logins for a registry are not available');
    return found;
  };
  // The pods of a Deployment start together, and share one run of each program.
  const running = new Map<string, Promise<readonly ImageCredentials[]>>();
  return {
    async credentialsFor(image) {
      const reference = parseReference(image);
      if (reference === undefined) return [];
      const repository = repositoryOf(reference);
      return getOrCreate(running, repository, () => lookUp(repository).finally(() => running.delete(repository)));
    },
  };
}

/** @throws SettingsError */
export function providersOf(settings: LoginSettings): readonly ProviderConfig[] {
  const { IMAGE_CREDENTIAL_PROVIDER_CONFIG: config, IMAGE_CREDENTIAL_PROVIDER_BIN_DIR: directory } = settings;
  if (config === undefined) return [];
  if (directory !== undefined) return readProviderConfig(config, directory);
  throw new SettingsError(['IMAGE_CREDENTIAL_PROVIDER_CONFIG needs IMAGE_CREDENTIAL_PROVIDER_BIN_DIR.']);
}
