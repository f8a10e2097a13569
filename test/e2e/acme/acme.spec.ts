/** @needs root nginx pebble */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { acmeCertificates, DomainLimits } from '#acme';
import { resources, type Secret } from '#api';
import { createCa } from '#pki';
import { namespaceUidAnnotation } from '#teams';
import { apiError } from '#testing';
import { settings } from '../../../apps/ingress/src/settings';
import { eventually } from '../../tools/eventually';
import { Pebble } from '../../tools/pebble';
import { onlyInLongRun } from '../../tools/run-settings';
import { AcmeLab, ingress, ownAddress, relayUrl } from './acme-lab';

const HOUR = 3600_000;
const DAY = 24 * HOUR;
const challenge = '/.well-known/acme-challenge/token';
/** A web server of the test, which does not belong to the cluster. */
const stranger = '198.51.100.7';

function refuse(response: ServerResponse, status: number, type: string, retryAfter?: string): ServerResponse {
  const body = JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail: 'not now' });
  return response.writeHead(status, retryAfter === undefined ? {} : { 'retry-after': retryAfter }).end(body);
}

async function ownPair(): Promise<Secret['data']> {
  const { certificatePem, keyPem } = await createCa('own', Date.now());
  return { 'tls.crt': btoa(certificatePem), 'tls.key': btoa(keyPem) };
}

describe('certificates by ACME', () => {
  let pebble: Pebble;
  let lab: AcmeLab;
  let hasLongLifetime = false;
  const strangerPaths: string[] = [];
  const strangerServer = createServer(({ url = '' }, response) => {
    strangerPaths.push(url);
    response.writeHead(302, { location: '/private' }).end('private text');
  });

  beforeAll(async () => {
    execFileSync('ip', ['address', 'replace', stranger, 'dev', 'lo']);
    await once(strangerServer.listen(80, stranger), 'listening');
    pebble = await Pebble.start();
  });
  afterAll(async () => {
    strangerServer.close();
    execFileSync('ip', ['address', 'delete', `${stranger}/32`, 'dev', 'lo']);
    await pebble?.destroy();
  });
  beforeEach(() => (lab = new AcmeLab(pebble)).start());
  afterEach(() => lab.stop());

  /** The next certificate lasts longer, because Pebble's clock does not skip. */
  async function issueAndRestartCa(hosts: string[]): Promise<string> {
    if (hasLongLifetime) await pebble.restart();
    hasLongLifetime = true;
    lab.cluster.add(ingress(hosts));
    const serial = await lab.served('a.test');
    await pebble.restart({ lifetimeSeconds: 900 * 86_400 });
    return serial;
  }

  it('gets a certificate for a host that has only an IPv6 address', async () => {
    execFileSync('ip', ['address', 'replace', 'fd00::7/128', 'dev', 'lo', 'nodad']);
    // The stranger has port 80 of one address, and the ingress needs it on all.
    await once(strangerServer.close(), 'close');
    try {
      lab.setNames({ 'a.test': ['fd00::7'] });
      await lab.start({}, 'builtin', settings.LISTEN_HOST.default);
      lab.cluster.add(ingress(['a.test']));
      await lab.served('a.test');
      expect(lab.orders).toBe(1);
    } finally {
      await lab.start();
      await once(strangerServer.listen(80, stranger), 'listening');
      execFileSync('ip', ['address', 'delete', 'fd00::7/128', 'dev', 'lo']);
    }
  });

  it("orders for a silent address only if a name of the servers has it, and never for a stranger's response", async () => {
    const silent = '198.51.100.8';
    await lab.start({ ownHosts: ['*.test', 'api.test', stranger] });
    lab.setNames({ 'a.test': [silent], 'b.test': [stranger] });
    lab.cluster.add(ingress(['a.test', 'b.test']));
    await lab.expectProblem(/a.test resolves to 198.51.100.8.*publicAddresses.*b.test resolves/);
    expect(lab.orders).toBe(0);
    lab.setNames({ 'a.test': [silent], 'api.test': [silent], 'b.test': [stranger] });
    lab.clock.skipTo(lab.status().failure?.retryAt);
    await eventually(() => expect(lab.orders).toBe(1));
  });

  it('waits for DNS, and orders again only for an added host when Ingresses share a Secret or are re-created', async () => {
    const annotations = { 'nginx.ingress.kubernetes.io/whitelist-source-range': '192.0.2.0/24' };
    lab.setNames({ 'a.test': [stranger] });
    lab.cluster.add(ingress(['a.test'], { annotations }));
    await lab.expectProblem(/a.test resolves to 198.51.100.7/);
    lab.setNames({ 'a.test': [ownAddress], 'b.test': [ownAddress] });
    lab.clock.skipTo(lab.status().failure?.retryAt);
    await lab.served('a.test');
    const key = lab.cluster.get(resources.secrets, 'shop/tls')?.data?.['tls.key'];
    lab.cluster.add(ingress(['b.test'], { name: 'second' }));
    const shared = await lab.served('b.test');
    expect(lab.cluster.get(resources.secrets, 'shop/tls')?.data?.['tls.key']).not.toBe(key);

    for (const name of ['web', 'second']) lab.cluster.remove(resources.ingresses, `shop/${name}`);
    await eventually(() => expect(lab.status().certificate).toBeUndefined());
    lab.clock.skip(2 * DAY);
    await eventually(() => expect(lab.cluster.list(acmeCertificates)).toEqual([]));
    lab.cluster.add(ingress(['a.test']));
    await lab.idle();
    expect([await lab.served('a.test'), lab.orders]).toEqual([shared, 2]);
    expect(Object.keys(lab.cluster.get(resources.secrets, 'kube-system/nestor-acme')!.data!)).toEqual(['account']);
    expect(await lab.get('a.test', challenge)).toMatch(/^308/);
  });

  it('serves the old certificate while the CA is down for a week, and renews although the account is lost', async () => {
    const old = await issueAndRestartCa(['a.test']);
    lab.intercept = (_, response) => response.destroy();
    lab.requests.length = 0;
    lab.clock.skip(59 * DAY);
    await lab.idle();
    expect(lab.requests).toEqual([]);
    for (let day = 1; day <= 8; day++) {
      lab.clock.skip(DAY);
      await eventually(() => expect(lab.status().failure?.count).toBe(day));
      await lab.idle();
    }
    await lab.expectProblem(/the CA at 127.0.0.1:14001 is unavailable: socket hang up/);
    expect(lab.cluster.events.filter((event) => event.includes('CertificateFailed'))).toHaveLength(8);
    expect([await lab.served('a.test'), lab.requests.length]).toEqual([old, 8]);
    lab.intercept = undefined;
    lab.clock.skip(HOUR + 1000);
    await lab.served('a.test', old);
    expect(lab.status().problem).toBeUndefined();
  });

  it.each(['/chalZ', '/finalize-order', '/certZ'])('continues the same order after a stop at %s', async (step) => {
    lab.intercept = (path) => path.startsWith(step);
    lab.cluster.add(ingress(['a.test']));
    await eventually(() => expect(lab.requests.at(-1)).toContain(step));
    lab.intercept = undefined;
    await lab.start();
    await lab.served('a.test');
    expect(lab.orders).toBe(1);
  });

  it('honours Retry-After across a restart and a new Secret name, and still serves other hosts', async () => {
    lab.intercept = (path, response) => path === '/order-plz' && refuse(response, 429, 'rateLimited', '86400');
    lab.cluster.add(ingress(['a.test']));
    await lab.expectProblem(/429: rateLimited: not now; the next attempt is at/);
    lab.intercept = undefined;
    lab.clock.skip(23 * HOUR);
    await lab.start();
    lab.cluster.add(ingress(['a.test'], { secretName: 'new' }), ingress(['b.test'], { name: 'b', secretName: 'b' }));
    await lab.expectProblem(/the CA has asked to wait/, 'shop.new');
    await lab.served('b.test');
    expect(lab.orders).toBe(1);
    lab.clock.skip(HOUR + 1000);
    await lab.served('a.test');
  });

  it('names an annotation that waits for a cert-manager that is not installed', async () => {
    lab.cluster.add(ingress(['a.test'], { annotations: { 'cert-manager.io/cluster-issuer': 'ca' } }));
    await lab.expectProblem(/cert-manager.io\/cluster-issuer .* not installed/);
    expect(lab.orders).toBe(0);
  });

  it('leaves the Secrets of users and of cert-manager alone', async () => {
    const secret: Secret = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'shop', name: 'empty' } };
    lab.certManagerSecrets = ['requested'];
    const cases = {
      empty: {},
      requested: {},
      annotated: { 'cert-manager.io/cluster-issuer': 'ca' },
      legacy: { 'kubernetes.io/tls-acme': 'true' },
      off: { 'kubernetes.io/tls-acme': 'false' },
    };
    lab.cluster.add(secret, ingress(['a.test']));
    for (const [name, annotations] of Object.entries(cases))
      lab.cluster.add(ingress(['b.test'], { name, secretName: name, annotations }));
    await lab.served('a.test');
    const data = await ownPair();
    lab.cluster.edit(resources.secrets, 'shop/tls', (edited) => (edited.data = data));
    lab.clock.skip(5000);
    await eventually(() => expect(lab.status().certificate?.isForeign).toBe(true));
    await lab.idle();
    expect(lab.cluster.takeWrites().filter((write) => write.includes('secrets shop/'))).toEqual([
      'create secrets shop/tls',
    ]);
    expect(lab.orders).toBe(1);
  });

  it.each(['builtin', 'nginx'] as const)('keeps a namespace to its domains, with the data plane %s', async (plane) => {
    const metadata = { namespace: 'other', name: 'web', labels: { 'kubernetes.io/service-name': 'web' } };
    const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 80 }] } };
    const endpoints = { addressType: 'IPv4', ports: [{ name: '', port: 80 }], endpoints: [{ addresses: [stranger] }] };
    await lab.start({ limits: new DomainLimits(['shop=a.test', 'other=*.other.test']) }, plane);
    lab.cluster.add(
      service,
      { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, ...endpoints },
      ingress(['b.test', 'x.other.test'], { namespace: 'other', name: 'solver', secretName: '', path: challenge }),
      ingress(['b.test'], { namespace: 'other' }),
      ingress(['a.test']),
    );
    await lab.served('a.test');
    await lab.expectProblem(/namespace other may not use b.test/, 'other.tls');
    expect(await lab.get('b.test', challenge)).toMatch(/^403 the namespace may not/);
    expect(await lab.get('x.other.test', challenge)).toBe('302 private text');
    expect(lab.orders).toBe(1);
  });

  onlyInLongRun(() => {
    it('names a wrong DNS record, orders nothing for it, and renews the other hosts before they expire', async () => {
      const old = await issueAndRestartCa(['a.test', 'b.test']);
      lab.setNames({ 'a.test': [ownAddress], 'b.test': [ownAddress, stranger] });
      lab.clock.skip(61 * DAY);
      await lab.expectProblem(/^b.test resolves to 198.51.100.7, where port 80 does not lead to this cluster/);
      expect([await lab.served('b.test'), lab.orders]).toEqual([old, 1]);
      expect(strangerPaths).toContainEqual(expect.stringContaining('acme-challenge'));
      expect([...strangerPaths, ...lab.cluster.events].join()).not.toMatch(/private/);

      lab.clock.skip(21 * DAY);
      await lab.served('a.test', old);
      await lab.idle();
      lab.setNames({ 'a.test': [ownAddress], 'b.test': [ownAddress] });
      lab.clock.skip(121_000);
      await lab.served('b.test', old);
      expect(lab.orders).toBe(3);
    });

    it('passes no TLS connection through to a namespace that may not use the host', async () => {
      const annotations = { 'nginx.ingress.kubernetes.io/ssl-passthrough': 'true' };
      lab.cluster.add(ingress(['a.test']));
      await lab.served('a.test');
      lab.cluster.add(ingress(['a.test'], { annotations }));
      await lab.start({ limits: new DomainLimits(['other=a.test']) });
      await lab.served('a.test');
    });

    it('extends the certificate as the DNS records of its hosts appear one by one', async () => {
      const hosts = ['a.test', 'b.test', 'c.test', 'd.test'];
      lab.cluster.add(ingress(hosts));
      for (const [index, host] of hosts.entries()) {
        lab.setNames(Object.fromEntries(hosts.slice(0, index + 1).map((name) => [name, [ownAddress]])));
        await lab.served(host);
      }
    });

    it('replaces a deleted Secret, but only three times a day', async () => {
      lab.cluster.add(ingress(['a.test']));
      let serial: string | undefined;
      for (let count = 0; count < 3; count++) {
        serial = await lab.served('a.test', serial);
        lab.cluster.remove(resources.secrets, 'shop/tls');
        lab.clock.skip(5000);
      }
      await lab.expectProblem(/have just got 3 certificates/);
      lab.clock.skip(DAY);
      await lab.served('a.test', serial);
    });

    it('orders again after a change of the directory, whatever the former CA has asked for', async () => {
      lab.cluster.add(ingress(['a.test']));
      const old = await lab.served('a.test');
      lab.intercept = (_, response) =>
        refuse(response, 503, 'serverInternal', new Date(Date.now() + DAY).toUTCString());
      lab.cluster.add(ingress(['b.test'], { name: 'b', secretName: 'b' }));
      await lab.expectProblem(/503/, 'shop.b');
      lab.cluster.add(ingress(['c.test'], { name: 'c', secretName: 'c' }));
      await lab.expectProblem(/the CA has asked to wait/, 'shop.c');
      await lab.start({ directory: pebble.directory });
      await Promise.all([lab.served('a.test', old), lab.served('b.test')]);
      expect(JSON.stringify(lab.cluster.list(resources.secrets))).not.toContain(relayUrl);
    });

    it('needs no second order for a Secret that could not be written', async () => {
      lab.intercept = (path) => {
        if (path.startsWith('/certZ'))
          lab.cluster.failNext('create', resources.secrets, apiError(403, 'Forbidden', 'exceeded quota'));
        if (path.startsWith('/certZ')) lab.intercept = undefined;
      };
      lab.cluster.add(ingress(['a.test']));
      await lab.expectProblem(/cannot store .*exceeded quota/);
      await lab.served('a.test');
      expect(lab.orders).toBe(1);
    });

    describe('in a namespace that is created again', () => {
      const createNamespace = (uid: string): void =>
        void lab.cluster.add({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', uid } });
      const handOver = (): void => {
        lab.cluster.remove(resources.ingresses, 'shop/web');
        lab.cluster.remove(resources.namespaces, 'shop');
        createNamespace('second');
        lab.cluster.add(ingress(['b.test']));
      };
      beforeEach(() => createNamespace('first'));

      it("leaves none of the earlier namespace's hosts in the record", async () => {
        lab.cluster.add(ingress(['a.test']));
        await lab.served('a.test');
        await lab.idle();
        lab.cluster.remove(resources.secrets, 'shop/tls');
        handOver();
        await lab.served('b.test');
        const record = lab.cluster.get(acmeCertificates, 'shop.tls');
        expect(record?.metadata?.annotations).toEqual({ [namespaceUidAnnotation]: 'second' });
        expect(JSON.stringify(record)).not.toContain('a.test');
      });

      it("does not store the certificate of the earlier namespace's order", async () => {
        lab.intercept = (path) => {
          if (!path.startsWith('/certZ')) return;
          lab.intercept = undefined;
          handOver();
        };
        lab.cluster.add(ingress(['a.test']));
        await lab.served('b.test');
        expect(lab.cluster.takeWrites().filter((write) => write.endsWith('secrets shop/tls'))).toEqual([
          'create secrets shop/tls',
        ]);
      });
    });

    it('keeps a Secret that a user creates during the order', async () => {
      const secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace: 'shop', name: 'tls' },
        data: await ownPair(),
      };
      lab.intercept = (path) => {
        if (path.startsWith('/certZ')) lab.cluster.add(secret);
        return undefined;
      };
      lab.cluster.add(ingress(['a.test']));
      await eventually(() => expect(lab.status().certificate?.isForeign).toBe(true));
      expect(lab.cluster.get(resources.secrets, 'shop/tls')).toMatchObject(secret);
    });

    it('starts over when the CA has lost the order', async () => {
      lab.intercept = (path) => path.startsWith('/finalize-order');
      lab.cluster.add(ingress(['a.test']));
      await eventually(() => expect(lab.requests.at(-1)).toContain('/finalize-order'));
      lab.intercept = undefined;
      await pebble.restart();
      await lab.start();
      await lab.expectProblem(/404/);
      lab.clock.skipTo(lab.status().failure?.retryAt);
      await lab.served('a.test');
    });

    it('quotes a failed validation, and repeats it at most five times in an hour', async () => {
      await lab.start({ checksHosts: false });
      lab.setNames({});
      lab.cluster.add(ingress(['a.test']));
      const start = lab.clock.now();
      for (let count = 1; count <= 5; count++) {
        if (count > 1) lab.clock.skipTo(lab.status().failure?.retryAt);
        await eventually(() => expect(lab.status().failure?.count).toBe(count));
      }
      await lab.expectProblem(/the CA has rejected the order: .*a\.test/);
      expect(Date.parse(lab.status().failure!.retryAt) - start).toBeGreaterThan(HOUR);
    });

    it('orders for the usable hosts, and names what is wrong with each other one', async () => {
      lab.setNames({ 'a.test': [ownAddress], 'local.test': ['127.0.0.1'] });
      lab.cluster.add(ingress(['a.test', '*.a.test', 'local.test', 'typo.test']));
      await lab.served('a.test');
      await lab.expectProblem(/local.test resolves to a loopback.*typo.test has no address.*is a wildcard/);
    });

    it('gets a new account after its Secret is deleted', async () => {
      lab.intercept = (path, response) => path === '/sign-me-up' && refuse(response, 403, 'unauthorized');
      lab.cluster.add(ingress(['a.test']));
      await lab.expectProblem(/delete the Secret kube-system\/nestor-acme/);
      lab.intercept = undefined;
      lab.cluster.remove(resources.secrets, 'kube-system/nestor-acme');
      lab.clock.skipTo(lab.status().failure?.retryAt);
      await lab.served('a.test');
    });
  });
});
