/** @needs chromium postgres */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Page } from 'playwright-core';
import { eventually } from '../../tools/eventually';
import { DashboardLab } from './dashboard';
import { TestOidcIssuer } from './oidc-issuer';

describe("the dashboard's server", () => {
  let lab: DashboardLab;
  let issuer: TestOidcIssuer;
  const directory = mkdtempSync(join(tmpdir(), 'oidc-'));
  beforeAll(async () => {
    issuer = await TestOidcIssuer.start(join(directory, 'ca.crt'));
    lab = await DashboardLab.start({ env: issuer.environment });
  });
  afterAll(async () => {
    await lab.stop();
    issuer.stop();
    rmSync(directory, { recursive: true });
  });
  afterEach(async () => {
    await lab.closePages();
    expect(lab.problems.splice(0)).toEqual([]);
  });

  it('accepts a link once', async () => {
    const link = await lab.link();
    const page = await lab.newPage();
    await page.goto(link);
    await page.getByRole('navigation').first().waitFor();
    expect(page.url()).not.toContain('code');
    const other = await lab.newPage();
    await other.goto(link);
    await other.getByRole('button', { name: 'Sign in' }).waitFor();
  });

  it('shows a user with a token only what the cluster allows, until the session ends', async () => {
    // A page without scripts: the overview could open a watch after the session's end, and Chromium reports its refusal.
    const page = await lab.openAs(await lab.serviceAccount('reader', 'view'), '/api/session');
    const statusOf = (path: string): Promise<number> =>
      page.evaluate(async (url) => (await fetch(url)).status, `/kubernetes${path}`);
    expect(await statusOf('/api/v1/namespaces/default/pods')).toBe(200);
    expect(await statusOf('/api/v1/namespaces/default/secrets')).toBe(403);
    expect(await statusOf('/api/v1/namespaces/kube-system/pods')).toBe(403);
    const cookies = await page.context().cookies();
    await page.evaluate(async () => {
      const { csrfToken } = (await (await fetch('/api/session')).json()) as { csrfToken: string };
      await fetch('/api/session', { method: 'DELETE', headers: { 'x-csrf-token': csrfToken } });
    });
    // A copy of the cookie must be worthless, too.
    await page.context().addCookies(cookies);
    expect(await statusOf('/api/v1/namespaces/default/pods')).toBe(401);
  });

  it('follows changes over a WebSocket', async () => {
    const page = await lab.open();
    const name = await page.evaluate(
      (host) =>
        new Promise<string>((resolve, reject) => {
          const path = '/kubernetes/api/v1/namespaces?watch=true&fieldSelector=metadata.name%3Dkube-system';
          const socket = new WebSocket(`wss://${host}${path}`);
          socket.onerror = () => reject(new Error('the WebSocket was refused'));
          socket.onmessage = ({ data }) =>
            resolve((JSON.parse(String(data)) as { object: { metadata: { name: string } } }).object.metadata.name);
        }),
      new URL(lab.url).host,
    );
    expect(name).toBe('kube-system');
  });

  it('signs in users of an OpenID Connect issuer, and renews their tokens', async () => {
    const page = await lab.newPage();
    await page.goto(`${lab.url}/login`);
    await page.getByRole('link', { name: 'Sign in' }).click();
    await page.getByRole('navigation').first().waitFor();
    const session = await page.evaluate(async () => (await fetch('/api/session')).json());
    expect(session).toMatchObject({ user: { name: 'anna@example.com', groups: ['system:authenticated'] } });
    expect(issuer.renewals).toBe(1);
  });

  it('says why a user of the issuer cannot sign in', async () => {
    const page = await lab.newPage();
    const alert = page.getByRole('alert');
    await page.goto(`${lab.url}/api/session/oidc/callback?code=x&state=y`);
    await alert.getByText('Signing in took too long').waitFor();
    issuer.refusal = 'access_denied';
    await page.getByRole('link', { name: 'Sign in' }).click();
    await alert.getByText('Your organization does not let you sign in here').waitFor();
    await alert.getByText('Response of the issuer: access_denied').waitFor();
    issuer.refusal = undefined;
  });

  it('rejects a wrong token', async () => {
    const page = await lab.newPage();
    await page.goto(`${lab.url}/login`);
    await page.getByRole('textbox').fill('wrong');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('alert').waitFor();
  });

  describe('the history', () => {
    interface Change {
      readonly user: string;
      readonly verb: string;
      readonly name: string;
      readonly changes: readonly object[];
    }

    const read = async <T>(page: Page, path: string): Promise<T> => {
      const text = await page.evaluate(async (url) => (await fetch(url)).text(), `/api/history/${path}`);
      return JSON.parse(text) as T;
    };
    const changesOf = async (page: Page, name: string): Promise<readonly Change[]> =>
      (await read<{ items: readonly Change[] }>(page, `changes?namespace=default&name=${name}`)).items;

    it('says who changed what, to those who may see the object', async () => {
      const page = await lab.open();
      await lab.cluster.kubectl('create', 'configmap', 'prices', '--from-literal=tea=3');
      await lab.cluster.kubectl('patch', 'configmap', 'prices', '-p', '{"data":{"tea":"=4"}}');
      await lab.cluster.kubectl('create', 'secret', 'generic', 'key', '--from-literal=value=hidden-text');
      await eventually(async () => {
        expect(await changesOf(page, 'prices,key')).toMatchObject([
          { verb: 'create', name: 'key' },
          {
            user: 'kubernetes-admin',
            verb: 'update',
            name: 'prices',
            changes: [{ path: 'data.tea', before: '3', after: '=4' }],
          },
          { verb: 'create', name: 'prices' },
        ]);
      });
      expect(JSON.stringify(await changesOf(page, 'key'))).not.toContain(Buffer.from('hidden-text').toString('base64'));
      const viewer = await lab.openAs(await lab.serviceAccount('viewer', 'view'));
      expect((await changesOf(viewer, 'prices,key')).map(({ name }) => name)).toEqual(['prices', 'prices']);
      expect(await read(viewer, 'events')).toMatchObject({ code: 403 });
      expect(await read(viewer, 'changes?namespace=kube-system')).toEqual({ items: [] });
    });

    it('exports events without formulas, whatever is in them', async () => {
      const page = await lab.open();
      const event = {
        apiVersion: 'v1',
        kind: 'Event',
        metadata: { name: 'hostile', namespace: 'default' },
        involvedObject: { kind: 'Pod', namespace: 'default', name: 'x'.repeat(5000) },
        reason: '@SUM(A1)',
        message: `=1+1\0<script>"${'漢'.repeat(300_000)}`,
        type: 'Warning',
      };
      await lab.cluster.kubectlWith(JSON.stringify(event), 'create', '-f', '-');
      await eventually(async () => {
        const csv = await page.evaluate(async () =>
          (await fetch('/api/history/events?namespace=default&format=csv')).text(),
        );
        expect(csv).toContain(`,'@SUM(A1),"'=1+1\uFFFD<script>""漢`);
      });
    });

    it('loses no change and no event when PostgreSQL and the dashboard are killed', async () => {
      const create = (from: number): Promise<string> => {
        const names = Array.from({ length: 10 }, (_, index) => `kept-${from + index}`);
        const items = names.flatMap((name) => [
          { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } },
          { apiVersion: 'v1', kind: 'Event', metadata: { name }, involvedObject: { namespace: 'default', name } },
        ]);
        return lab.cluster.kubectlWith(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }), 'create', '-f', '-');
      };
      const postmaster = join(lab.cluster.home, 'postgres/data/postmaster.pid');
      process.kill(Number.parseInt(readFileSync(postmaster, 'utf8'), 10), 'SIGKILL');
      await create(0);
      process.kill(lab.cluster.pid, 'SIGKILL');
      await lab.restart();
      await create(10);
      const page = await lab.open();
      const names = Array.from({ length: 20 }, (_, index) => `kept-${index}`);
      await eventually(async () => {
        const changes = await changesOf(page, names.join(','));
        expect(changes.map(({ name }) => name).reverse()).toEqual(names);
        const events = await read<{ items: readonly Change[] }>(
          page,
          `events?namespace=default&name=${names.join(',')}`,
        );
        expect(events.items.map(({ name }) => name).sort()).toEqual([...names].sort());
      });
    });
  });
});
