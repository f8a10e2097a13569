import { X509Certificate } from 'node:crypto';
import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { adminRequest, type KeyPair, type KeptPki, keepPki, kubeletClientRequest } from '../index';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const certificates = { admin: adminRequest(), 'kubelet-client': { ...kubeletClientRequest(), days: 3650 } };

describe('keepPki', () => {
  const clock = new FakeClock(Date.UTC(2026, 0, 1));
  let directory: string;
  let pki: KeptPki<keyof typeof certificates>;

  beforeAll(async () => {
    directory = await fs.mkdtemp(path.join(os.tmpdir(), 'pki-'));
    pki = await keepPki(directory, { certificates, clock, logger: silentLogger() });
  });
  afterAll(() => fs.rm(directory, { recursive: true }));

  it('renews certificates before they expire, under the same CA', async () => {
    const { admin, 'kubelet-client': kubeletClient } = pki.certificates;
    const [first, kept] = [admin.certificatePem, kubeletClient.certificatePem];
    const renewed = new Promise<KeyPair>((resolve) => admin.onRenewed(resolve));
    clock.jump(300 * DAY);
    await clock.advance(HOUR);
    const { certificatePem } = await renewed;

    expect(certificatePem).not.toBe(first);
    expect(admin.certificatePem).toBe(certificatePem);
    const certificate = new X509Certificate(certificatePem);
    expect(Date.parse(certificate.validTo)).toBeGreaterThan(clock.now() + 364 * DAY);
    expect(certificate.verify(new X509Certificate(pki.ca.certificatePem).publicKey)).toBe(true);
    expect(kubeletClient.certificatePem).toBe(kept);
    expect(await fs.readFile(path.join(directory, 'admin.crt'), 'utf8')).toBe(certificatePem);
  });

  it('stops checking', async () => {
    await pki.stop();
    expect(clock.pending).toBe(0);
  });
});
