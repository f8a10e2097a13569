// Builds a release in `release/`: the three npm packages, the archives for servers, an SBOM of each, and checksums.
// The archives contain the version of Node that runs this script, because the bundle's compiled code is only valid for that one.
//
//   node scripts/release.mjs                archives for x64 and arm64
//   node scripts/release.mjs --arch arm64   only this archive
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { architectures, downloadNode, findEmulatedCommand } from './foreign-node.mjs';
import { reportFailure, root, run } from './steps.mjs';
import { describeThirdParty, readInputs } from './third-party.mjs';

const output = join(root, 'release');
const readJson = (file) => JSON.parse(readFileSync(join(root, file), 'utf8'));
const { version } = readJson('package.json');
const nodeLicence = join(process.execPath, '../../LICENSE');
/** `bin/nestor` would take the Node on the PATH. */
const launcher = `#!/bin/sh
home=$(dirname "$(readlink -f "$0")")
exec "$home/node/bin/node" "$home/bin/nestor" "$@"
`;

async function pack(name, folder, sbomFolder = folder) {
  await run(`packing ${name}`, 'npm', ['pack', '--ignore-scripts', '--pack-destination', output, join(root, folder)]);
  cpSync(join(root, sbomFolder, 'sbom.cdx.json'), join(output, `${name}-${version}.cdx.json`));
}

/** Replaces the bundle's compiled code, which is for this machine's architecture. Only the other Node can write its own. */
async function compileEmulated(arch, home) {
  const bundle = join(home, 'dist/bundle');
  for (const file of readdirSync(bundle)) if (file.endsWith('.cache')) rmSync(join(bundle, file));
  const [qemu, ...node] = findEmulatedCommand(arch, join(home, 'node/bin/node')) ?? [];
  if (qemu === undefined) {
    console.warn(
      `nestor: this machine cannot run Node for ${arch}, so that archive has no compiled code, and will start more slowly. ` +
        `Install Debian's qemu-user and libstdc++6-${architectures[arch].debian}-cross, or build on an ${arch} machine.`,
    );
    return;
  }
  const compile = [...node, 'scripts/bundle.mjs', '--cache', join(home, 'dist')];
  await run(`compiling the bundle for ${arch}`, qemu, compile);
  await run(`starting nestor for ${arch}`, qemu, [...node, join(home, 'bin/nestor'), 'version']);
}

/** The paths of the packages that Nestor needs at run time. All archives get this machine's copies of them. */
function listDependencies() {
  const packages = Object.entries(readJson('package-lock.json').packages).filter(
    ([path, { dev, optional, devOptional }]) => path !== '' && !dev && !optional && !devOptional,
  );
  const [native] = packages.find(([, { cpu, hasInstallScript }]) => cpu !== undefined || hasInstallScript) ?? [];
  if (native !== undefined) throw new Error(`${native} may have native code, which would fit only one architecture`);
  return packages.map(([path]) => path);
}

/** The package `nestor` with the locked versions of its dependencies, and Node. */
async function packForServers(arch) {
  const name = `nestor-${version}-linux-${arch}`;
  const home = join(output, 'nestor');
  await run('unpacking nestor', 'tar', ['-xzf', `nestor-${version}.tgz`], { cwd: output });
  renameSync(join(output, 'package'), home);
  const dependencies = listDependencies();
  const filter = (path) => basename(path) !== 'node_modules';
  for (const path of dependencies) cpSync(join(root, path), join(home, path), { recursive: true, filter });
  if (arch === process.arch) cpSync(process.execPath, join(home, 'node/bin/node'));
  else await downloadNode(arch, join(home, 'node'));
  writeFileSync(join(home, 'nestor'), launcher, { mode: 0o755 });
  const node = {
    name: 'node',
    version: process.versions.node,
    license: 'MIT',
    notice: readFileSync(nodeLicence, 'utf8'),
    purl: `pkg:generic/node@${process.versions.node}?arch=${arch}`,
  };
  describeThirdParty(join(home, 'dist'), 'nestor', [...readInputs('bundle', 'page'), ...dependencies], [node]);
  cpSync(join(home, 'dist/sbom.cdx.json'), join(output, `${name}.cdx.json`));
  if (arch === process.arch) await run(`starting nestor for ${arch}`, join(home, 'nestor'), ['version']);
  else await compileEmulated(arch, home);
  // tar restores owners and modes for root, and no other user may change what root runs.
  const ownedByRoot = ['--owner=0', '--group=0', '--mode=a+rX,go-w'];
  await run(`packing ${name}`, 'tar', [...ownedByRoot, '-czf', `${name}.tar.gz`, 'nestor'], { cwd: output });
  rmSync(home, { recursive: true });
}

function writeChecksums() {
  const sha256 = (file) =>
    createHash('sha256')
      .update(readFileSync(join(output, file)))
      .digest('hex');
  const lines = readdirSync(output).map((file) => `${sha256(file)}  ${file}\n`);
  writeFileSync(join(output, 'SHA256SUMS'), lines.join(''));
}

try {
  const known = Object.keys(architectures);
  const { arch: chosen } = parseArgs({ options: { arch: { type: 'string', multiple: true, default: known } } }).values;
  if (!chosen.every((arch) => known.includes(arch))) throw new Error(`--arch must be ${known.join(' or ')}`);
  // A distribution's Node has no LICENSE there, and needs that distribution's libraries.
  if (process.platform !== 'linux' || !process.version.startsWith('v24.') || !existsSync(nodeLicence))
    throw new Error(
      `a release needs the official build of Node 24 for Linux, not ${process.execPath} (${process.version})`,
    );
  await run('building', process.execPath, ['scripts/prepare.mjs', '--with-packages']);
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output);
  await pack('nestor', '.', 'dist');
  for (const name of ['microservices', 'operator', 'testing']) await pack(`nestor-${name}`, `dist/packages/${name}`);
  for (const arch of chosen) await packForServers(arch);
  writeChecksums();
} catch (error) {
  reportFailure(error);
}
