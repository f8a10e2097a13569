import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { registryOptionsOf, type RegistrySettings } from '#images';
import { errorMessage, systemClock } from '#machinery';
import { EngineImages, type EngineRegistryAccess, RuntimeError } from '#runtime';

const daemonJson = "Docker's daemon.json or Podman's registries.conf";

/** With Docker or Podman, the engine pulls. Returns a note for each setting that it lacks, with what to set there. */
export async function engineNotes(settings: RegistrySettings, root: string, env: NodeJS.ProcessEnv): Promise<string[]> {
  const needsEngine = settings.REGISTRY_MIRRORS ?? settings.INSECURE_REGISTRIES ?? proxyIn(env);
  const access = needsEngine === undefined ? {} : await withEngine((engine) => engine.registryAccess());
  const notes = missingInEngine(settings, env, access);
  if (existsSync(join(root, 'images', 'images.json')))
    notes.push(`the images in ${join(root, 'images')} are for the native runtime; pull or load them again to use them`);
  return notes;
}

/** The notes of `engineNotes` on settings. */
export function missingInEngine(
  settings: RegistrySettings,
  env: NodeJS.ProcessEnv,
  engine: EngineRegistryAccess,
): string[] {
  const { Mirrors, InsecureRegistryCIDRs, IndexConfigs } = engine.RegistryConfig ?? {};
  const note = (what: string, step: string): string => `${what} has no effect, because the engine pulls: ${step}`;
  const notes: string[] = [];
  for (const [name, { mirrors = [], isInsecure }] of Object.entries(registryOptionsOf(settings, env).registries)) {
    for (const url of mirrors) {
      if (name !== 'docker.io')
        notes.push(note(`the mirror of ${name}`, "set it in Podman's registries.conf, or use --runtime native"));
      else if (!Mirrors?.some((known) => new URL(url).href === known))
        notes.push(note(`the mirror ${url}`, `add it to "registry-mirrors" in ${daemonJson}`));
    }
    if (isInsecure && IndexConfigs?.[name]?.Secure !== false && !InsecureRegistryCIDRs?.includes(name))
      notes.push(note(`INSECURE_REGISTRIES for ${name}`, `add it to "insecure-registries" in ${daemonJson}`));
  }
  for (const name of ['REGISTRY_CA_FILE', 'REGISTRY_CERTS_DIR'] as const) {
    if (settings[name] !== undefined)
      notes.push(note(name, 'put the CA into /etc/docker/certs.d/<registry>/ca.crt (Podman: /etc/containers/certs.d)'));
  }
  if (proxyIn(env) !== undefined && !engine.HttpsProxy)
    notes.push(note('HTTPS_PROXY', "if registries need the proxy, set it in the engine's service or settings"));
  return notes;
}

/** A note if the engine cannot pull from the registry of `nestor up --registry`. */
export function localRegistryNotes(host: string): Promise<string[]> {
  return withEngine((engine) =>
    engine.pull(`${host}/nestor/absent`).then(
      () => [],
      (error: unknown) => {
        if (error instanceof RuntimeError && error.code === 'image-not-found') return [];
        return [
          `the engine cannot pull from ${host} (${errorMessage(error)}). Podman needs it as an insecure registry in registries.conf; nestor image build works without it`,
        ];
      },
    ),
  );
}

function proxyIn(env: NodeJS.ProcessEnv): string | undefined {
  return env['HTTPS_PROXY'] || env['https_proxy'] || undefined;
}

async function withEngine<T>(work: (engine: EngineImages) => Promise<T>): Promise<T> {
  const engine = new EngineImages(systemClock);
  try {
    return await work(engine);
  } finally {
    engine.close();
  }
}
