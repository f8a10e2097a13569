import { writeBundle } from '#support-bundle';

/** `nestor support-bundle` */
export async function writeSupportBundle(options: { dataDir: string; output?: string }): Promise<void> {
  const { file, problems } = await writeBundle(options.dataDir, options.output);
  for (const problem of problems) console.error(`Not collected: ${problem}`);
  console.log(`Wrote ${file}\nSecrets are removed, but names and addresses are not. Read it before you share it.`);
}
