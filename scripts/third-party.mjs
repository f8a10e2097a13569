// Describes the code of others that a package contains: its licence notices, and a software bill of materials in CycloneDX 1.5.
// `npm sbom` and users' audits do not see bundled code.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './steps.mjs';

const read = (...path) => readFileSync(join(root, ...path), 'utf8');

/** @returns the files that scripts/bundle.mjs (`bundle`) or scripts/dashboard-page.mjs (`page`) has bundled */
export function readInputs(...names) {
  return names.flatMap((name) => read(`dist/${name}.inputs`).split('\n'));
}

/**
 * Writes THIRD-PARTY-NOTICES and sbom.cdx.json to `directory`.
 * @param paths of the files or packages that it contains, relative to the checkout
 * @param others what it contains besides npm packages, as `describePackage` would return it
 */
export function describeThirdParty(directory, product, paths, others = []) {
  const folders = new Set(paths.flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
  const found = [...folders].sort((a, b) => (a < b ? -1 : 1)).map((folder) => describePackage(folder, paths));
  const packages = [...new Map(found.map((one) => [one.purl, one])).values(), ...others];
  const notices = packages.map(
    ({ name, version, license, notice }) => `${name} ${version} (${license})\n\n${notice.trim()}\n`,
  );
  writeFileSync(join(directory, 'THIRD-PARTY-NOTICES'), notices.join(`\n${'-'.repeat(80)}\n\n`));
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', name: product, version: JSON.parse(read('package.json')).version } },
    components: packages.map(({ name, version, purl, license }) => ({
      type: 'library',
      name,
      version,
      purl,
      licenses: [{ expression: license }],
    })),
  };
  writeFileSync(join(directory, 'sbom.cdx.json'), `${JSON.stringify(sbom, null, 2)}\n`);
}

function describePackage(folder, paths) {
  const { name, version, license } = JSON.parse(read(folder, 'package.json'));
  if (typeof license !== 'string') throw new Error(`${folder}/package.json names no licence`);
  const notice = findNotice(folder, paths) || 'The package names its licence, but contains no text of it.';
  return { name, version, license, notice, purl: `pkg:npm/${name.replace('@', '%40')}@${version}` };
}

/** The licence files of a package; otherwise the section of its README, or else the copyright headers of its code. */
function findNotice(folder, paths) {
  const files = readdirSync(join(root, folder), { withFileTypes: true }).filter((entry) => entry.isFile());
  const readAll = (pattern) => files.flatMap(({ name }) => (pattern.test(name) ? read(folder, name) : [])).join('\n');
  const notice =
    readAll(/^(licen[cs]e|notice|copying|copyright)/i) || /^#+ *licen[cs]e.*/ims.exec(readAll(/^readme/i))?.[0];
  if (notice !== undefined) return notice;
  const sources = paths.filter((path) => path.startsWith(`${folder}/`) && path.endsWith('js'));
  return [...new Set(sources.flatMap((path) => /^\/\/ Copyright.*\n(\/\/.*\n)*/m.exec(read(path))?.[0] ?? []))].join(
    '\n',
  );
}
