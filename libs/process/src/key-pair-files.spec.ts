import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCa, issueCertificate, type KeyPair } from '#pki';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { KeyPairFiles } from './key-pair-files';

const MINUTE = 60_000;

describe('certificate files', () => {
  const clock = new FakeClock();
  let directory: string;
  let pairs: KeyPair[];
  let files: KeyPairFiles;
  const file = (name: string): string => join(directory, name);
  /** Advances the clock by a minute, and waits until the files have been read. */
  const read = async (): Promise<void> => {
    await clock.advance(MINUTE);
    while (clock.pending === 0) await new Promise((resolve) => setImmediate(resolve));
  };

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'nestor-key-pair-'));
    const ca = await createCa('ca', clock.now());
    const request = { commonName: 'a', usages: ['client'] } as const;
    pairs = await Promise.all([1, 2].map(() => issueCertificate(ca, request, clock.now())));
    const options = { certificateFile: file('tls.crt'), keyFile: file('tls.key'), clock, logger: silentLogger() };
    files = new KeyPairFiles({ ...options, initial: pairs[0]! });
  });
  afterAll(() => rm(directory, { recursive: true }));

  it('are used as soon as both have been replaced', async () => {
    const renewed: KeyPair[] = [];
    files.pair.onRenewed((pair) => renewed.push(pair));
    await read();
    await writeFile(file('tls.crt'), pairs[1]!.certificatePem);
    await writeFile(file('tls.key'), pairs[0]!.keyPem);
    await read();
    expect(files.pair.certificatePem).toBe(pairs[0]!.certificatePem);
    await writeFile(file('tls.key'), pairs[1]!.keyPem);
    await read();
    await read();
    expect(renewed).toEqual([pairs[1]]);
    expect({ ...files.pair }).toMatchObject(pairs[1]!);
  });

  it('are not read after stop', async () => {
    await files.stop();
    expect(clock.pending).toBe(0);
  });
});
