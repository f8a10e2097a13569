import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(__dirname, '../..');

/** In a process of its own, as programs do it: compiled code is only valid for the same V8 flags. */
function evaluate(code: string, { cwd = root, flags = [] as string[], before = '' } = {}): string {
  const prelude = `
    ${before}
    const fs = require('node:fs');
    const { Bundle } = require('./dist/libs/process/bundle');
    const host = 'apps/test-kit/src/host.js';`;
  return execFileSync(process.execPath, [...flags, '-e', prelude + code], { cwd, encoding: 'utf8' });
}

describe('dist/bundle', () => {
  const printRejections = `
    const rejections = new Set();
    const { startHost } = new Bundle((part, script) => rejections.add(script.cachedDataRejected)).loadEntry(host);
    console.log(typeof startHost, ...rejections);`;

  it('is loaded without compiling it again', () => {
    expect(evaluate(printRejections)).toBe('function false\n');
  });

  it('works when V8 rejects the compiled code', () => {
    expect(evaluate(printRejections, { flags: ['--no-flush-bytecode'] })).toBe('function true\n');
  });

  it.each([
    ['architecture', 'arch', process.arch === 'x64' ? 'arm64' : 'x64'],
    ['release of Node', 'version', `${process.version}1`],
  ])('does not give V8 the compiled code of another %s', (_, property, value) => {
    const before = `Object.defineProperty(process, '${property}', { value: '${value}' });`;
    expect(evaluate(printRejections, { before })).toBe('function undefined\n');
  });

  it('is loaded only in part by the command line', () => {
    const code = `
      let bytes = 0;
      const bundle = new Bundle(({ source }) => (bytes += source[1]));
      bundle.loadEntry('apps/nestor/src/cli/cli.js');
      console.log(bytes / fs.statSync('dist/bundle/' + bundle.contents.sourceFile).size);`;
    expect(Number(evaluate(code))).toBeLessThan(0.1);
  });

  it("starts a cluster without loading Node's fetch or an ASN.1 library", () => {
    const code = `
      const parts = [];
      new Bundle(({ name }) => parts.push(name)).loadEntry(host).startHost({ nodes: 1 }).then(async (cluster) => {
        console.log(JSON.stringify([...parts, ...process.moduleLoadList].filter((name) => /undici|asn1|[/]pki[/]/.test(name))));
        await cluster.stop();
      });`;
    expect(JSON.parse(evaluate(code))).toEqual(['dist/libs/pki/src']);
  });

  it('names sources in stack traces with --enable-source-maps', () => {
    const code = `
      require('./dist/' + host).startHost({ get timeoutMs() { throw new Error('marker'); } }).catch(({ stack }) => {
        const [, file, line, column] = /startHost \\((.*\\.ts):(\\d+):(\\d+)\\)/.exec(stack);
        console.log(fs.readFileSync(file, 'utf8').split('\\n')[line - 1].slice(column - 1));
      });`;
    expect(evaluate(code, { flags: ['--enable-source-maps'] })).toMatch(/^timeoutMs = /);
  });

  it('runs all of our modules in strict mode', () => {
    const code = `
      const source = fs.readFileSync('dist/bundle/' + new Bundle().contents.sourceFile, 'utf8');
      console.log(...new Set(source.split('//! dist/').slice(1).map((text) => text.split('\\n')[1].slice(0, 12))));`;
    expect(evaluate(code)).toBe('"use strict"\n');
  });

  it('loads more parts after an upgrade has deleted its files', () => {
    const copy = mkdtempSync(join(tmpdir(), 'nestor-bundle-'));
    try {
      for (const path of ['dist/bundle', 'dist/libs/process/bundle']) {
        cpSync(join(root, path), join(copy, path), { recursive: true });
      }
      const code = `
        const bundle = new Bundle();
        fs.rmSync('dist', { recursive: true });
        console.log(typeof bundle.loadEntry(host).startHost);`;
      expect(evaluate(code, { cwd: copy })).toBe('function\n');
    } finally {
      rmSync(copy, { recursive: true });
    }
  });

  it('contains the cluster of nestor/testing', () => {
    expect(evaluate(`console.log(typeof require('./dist/' + host).startHost);`)).toBe('function\n');
  });
});
