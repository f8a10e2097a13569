import { tryProgram } from '#host';

/** The directories that every dynamic loader searches by default. */
const searched = [/^\/lib(64)?$/, /^\/usr\/lib(64)?$/, /^\/(usr\/)?lib\/[a-z0-9_]+-linux-[a-z]+$/];

/** The sorted paths of the shared libraries that executables need, including the dynamic loader. Rejects if one is missing. */
export async function librariesOf(executables: readonly string[]): Promise<string[]> {
  const found = new Set<string>();
  for (const text of await Promise.all(executables.map(ldd))) {
    for (const library of parseLdd(text)) found.add(library);
  }
  return [...found].sort();
}

/** The directories for `LD_LIBRARY_PATH`: those that the loader does not search by default. */
export function unusualDirectories(libraries: readonly string[]): string[] {
  const directories = libraries.map((library) => library.slice(0, library.lastIndexOf('/')));
  return [...new Set(directories)].filter((directory) => !searched.some((pattern) => pattern.test(directory)));
}

/** Parses the output of `ldd` from glibc or musl: `name => path (address)`, or `path (address)` for the loader. */
export function parseLdd(text: string): string[] {
  const missing = /^\s*(\S+) => not found/m.exec(text);
  if (missing !== null) throw new Error(`the shared library ${missing[1]} is missing on this machine`);
  return [...text.matchAll(/^\s*(?:\S+ => )?(\/\S+)(?: \(0x[0-9a-f]+\))?$/gm)].flatMap(([, path]) => path ?? []);
}

async function ldd(executable: string): Promise<string> {
  const { code, stdout, stderr } = await tryProgram('ldd', [executable], { env: { ...process.env, LC_ALL: 'C' } });
  if (code === 0) return stdout;
  if (/not a (dynamic|valid dynamic)|statically linked/i.test(stdout + stderr)) return '';
  throw new Error(`ldd ${executable}: ${stderr.trim() || `exit code ${code}`}`);
}
