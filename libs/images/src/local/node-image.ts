import { createHash } from 'node:crypto';
import { access, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import tls from 'node:tls';
import { findSystemProgram, ignoreCodes, runProgram } from '#host';
import { type ImageFile, type LocalImage } from './docker-archive';
import { type Architecture } from './pause-program';
import { librariesOf, unusualDirectories } from './shared-libraries';

/** Part of the image's key. Change it together with the content below, so that nodes rebuild the image after an update. */
const layout = 'node-image-2';
const repository = 'nestor.local/node';
const nodeUser = 1000;
const busyboxPath = '/bin/busybox';

/**
 * The programs to copy without busybox: those that examples, `kubectl exec`, `kubectl cp` and probes need. Only the first is
 * required.
 */
const wanted = [
  'sh',
  'tar',
  'ls',
  'cat',
  'sleep',
  'echo',
  'env',
  'id',
  'hostname',
  'grep',
  'mkdir',
  'rm',
  'cp',
  'mv',
  'touch',
  'date',
  'ps',
  'head',
  'tail',
  'wc',
  'true',
  'false',
  'kill',
  'test',
];

const passwd = `root:x:0:0:root:/root:/bin/sh\nnode:x:${nodeUser}:${nodeUser}:node:/home/node:/bin/sh\nnobody:x:65534:65534:nobody:/nonexistent:/bin/false\n`;
const group = `root:x:0:\nnode:x:${nodeUser}:\nnogroup:x:65534:\n`;
/** Makes libc look up host names in files first, then by DNS. */
const nsswitch = 'passwd: files\ngroup: files\nhosts: files dns\n';

/** Libraries that older C libraries load at run time, which `ldd` does not list. */
const resolverPlugins = ['libnss_files.so.2', 'libnss_dns.so.2', 'libresolv.so.2'];

const certificateFiles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
];

export interface Program {
  /** The path in the image. */
  readonly path: string;
  /** The path on this machine. */
  readonly source: string;
}

export interface NodeImage {
  /** Identifies the content. The same files on this machine give the same key. */
  readonly key: string;
  readonly tags: readonly string[];
  /** Collects the files of the image. `programs` come with their shared libraries. */
  build(more?: { readonly programs: readonly Program[]; readonly files: readonly ImageFile[] }): Promise<LocalImage>;
}

/**
 * Plans the image `nestor.local/node`, which contains the running Node with its shared libraries, CA certificates and a small
 * shell, all from this machine. Planning is fast, because it neither reads files nor runs programs, so every start can check
 * whether the existing image is up to date. A change of a shared library alone does not change the key.
 */
export async function planNodeImage(architecture: Architecture): Promise<NodeImage> {
  const programs = findPrograms();
  const sources = await Promise.all(programs.map(withSize));
  const description = JSON.stringify([layout, process.version, architecture, sources]);
  const key = createHash('sha256').update(description).digest('hex').slice(0, 12);
  const [major = ''] = process.versions.node.split('.');
  const tags = [`${repository}:latest`, `${repository}:${major}`, `${repository}:${key}`];
  return {
    key: `${repository}:${key}`,
    tags,
    build: (more) => build(architecture, tags, [...programs, ...(more?.programs ?? [])], more?.files ?? []),
  };
}

async function build(
  architecture: Architecture,
  tags: readonly string[],
  programs: readonly Program[],
  others: readonly ImageFile[],
): Promise<LocalImage> {
  const libraries = await librariesOf(programs.map(({ source }) => source));
  const all = [...libraries, ...(await pluginsBeside(libraries))].map((library) => ({
    path: library,
    source: library,
  }));
  const copied = await Promise.all([...programs, ...all].map(withSize));
  const files = copied.map(({ path: target, source, size }): ImageFile => ({
    path: target,
    source,
    size,
    mode: 0o755,
  }));
  const unusual = unusualDirectories(libraries);
  return {
    architecture,
    tags,
    files: withDirectories([...files, ...(await applets(programs)), ...(await fixedFiles()), ...others]),
    config: {
      Env: [
        'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
        `NODE_VERSION=${process.versions.node}`,
        'SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt',
        ...(unusual.length === 0 ? [] : [`LD_LIBRARY_PATH=${unusual.join(':')}`]),
      ],
      Cmd: ['node'],
      WorkingDir: '/',
      Labels: { 'nestor.dev/local-image': 'node' },
    },
  };
}

async function withSize(program: Program): Promise<Program & { readonly size: number; readonly mtimeMs: number }> {
  const { size, mtimeMs } = await stat(program.source);
  return { ...program, size, mtimeMs };
}

function findPrograms(): Program[] {
  const node = { path: '/usr/local/bin/node', source: process.execPath };
  const busybox = findSystemProgram('busybox');
  if (busybox !== undefined) return [node, { path: busyboxPath, source: busybox }];
  const found = wanted.map((name) => ({ name, source: findSystemProgram(name) }));
  if (found[0]?.source === undefined) {
    throw new Error('cannot build nestor.local/node: this machine has neither busybox nor sh');
  }
  return [
    node,
    ...found.flatMap(({ name, source }) => (source === undefined ? [] : [{ path: `/bin/${name}`, source }])),
  ];
}

/** Links for the programs of busybox, which acts according to the name by which it is run. */
async function applets(programs: readonly Program[]): Promise<ImageFile[]> {
  const busybox = programs.find(({ path: target }) => target === busyboxPath);
  if (busybox === undefined) return [];
  const stdout = await runProgram(busybox.source, ['--list']);
  const names = stdout.split('\n').filter((name) => /^[a-z0-9][\w.-]*$/i.test(name) && name !== 'busybox');
  return names.map((name) => ({ path: `/bin/${name}`, linkTo: 'busybox' }));
}

async function pluginsBeside(libraries: readonly string[]): Promise<string[]> {
  const libc = libraries.find((library) => path.basename(library) === 'libc.so.6');
  if (libc === undefined) return [];
  const candidates = resolverPlugins.map((name) => path.join(path.dirname(libc), name));
  const present = await Promise.all(candidates.map(exists));
  return candidates.filter((candidate, index) => present[index] === true && !libraries.includes(candidate));
}

async function fixedFiles(): Promise<ImageFile[]> {
  const file = (target: string, text: string | Buffer): ImageFile => ({
    path: target,
    mode: 0o644,
    content: Buffer.from(text),
  });
  const directory = (target: string, mode = 0o755, owner?: number): ImageFile => ({
    path: target,
    mode,
    isDirectory: true,
    ...(owner === undefined ? {} : { owner }),
  });
  return [
    directory('/tmp', 0o1777),
    directory('/var/tmp', 0o1777),
    directory('/run'),
    directory('/root', 0o700),
    directory('/home/node', 0o755, nodeUser),
    file('/etc/passwd', passwd),
    file('/etc/group', group),
    file('/etc/nsswitch.conf', nsswitch),
    file('/etc/ssl/certs/ca-certificates.crt', await certificates()),
  ];
}

/**
 * The CA certificates of this machine, including those that its administrator added; otherwise those that are built into Node.
 */
async function certificates(): Promise<string | Buffer> {
  for (const file of certificateFiles) if (await exists(file)) return readFile(file);
  return `${tls.rootCertificates.join('\n')}\n`;
}

/** Adds missing parent directories, and sorts directories before their content. */
function withDirectories(files: readonly ImageFile[]): ImageFile[] {
  const present = new Set(files.flatMap((file) => ('isDirectory' in file ? [file.path] : [])));
  const missing = new Map<string, ImageFile>();
  for (const { path: target } of files) {
    for (let parent = path.dirname(target); parent !== '/'; parent = path.dirname(parent)) {
      if (!present.has(parent)) missing.set(parent, { path: parent, mode: 0o755, isDirectory: true });
    }
  }
  const depth = (file: ImageFile): number => ('isDirectory' in file ? file.path.split('/').length : Infinity);
  return [...missing.values(), ...files].sort((a, b) => Math.min(depth(a), 1e6) - Math.min(depth(b), 1e6));
}

async function exists(file: string): Promise<boolean> {
  return access(file)
    .then(() => true, ignoreCodes('ENOENT', 'ENOTDIR', 'EACCES'))
    .then(Boolean);
}
