import { resolve } from 'node:path';
import { initPki } from '../../../server';

/** `nestor pki init`. */
export async function createKeys(options: Parameters<typeof initPki>[0]): Promise<void> {
  const issued = await initPki(options);
  const directory = resolve(options.directory);
  console.log(
    issued.length === 0
      ? `All certificates in ${directory} are valid; none was renewed.`
      : `Created ${issued.length} certificates in ${directory}: ${issued.join(', ')}.`,
  );
  console.log(
    `Give each component its own folder only. Keep ${directory}/authority private: it has the keys of the CA.`,
  );
  console.log(`kubectl: export KUBECONFIG=${directory}/admin/kubeconfig`);
}
