import { type Browser, type Locator, type Page } from 'playwright-core';
import { type Tunnels } from '../failover/tunnels';
import { type ServersLab, START_MS } from '../servers-lab';

/** A user of `nestor user add`, who has opened the dashboard with `nestor dashboard --context` on host1. */
export class BrowserUser {
  readonly dialog: Locator;

  private constructor(readonly page: Page) {
    this.dialog = page.getByRole('dialog');
  }

  static async signIn(
    { servers, browser, tunnels }: { servers: ServersLab; browser: Browser; tunnels: Tunnels },
    name: string,
    flags: string,
  ): Promise<BrowserUser> {
    const file = `${servers.directory}/${name}.kubeconfig`;
    await servers.sh('host1', `nestor user add ${name} ${flags} >${file}`);
    const unprivileged = 'setpriv --reuid 65534 --regid 65534 --clear-groups';
    const command = servers.start(
      'host1',
      `HOME=/nonexistent KUBECONFIG=${file} exec ${unprivileged} nestor dashboard --context ${name} --url`,
    );
    const link = new URL(await command.printed(/https:\S+#code=\S+/));
    link.host = await tunnels.to(`127.0.0.1:${link.port}`);
    const page = await browser.newPage({ ignoreHTTPSErrors: true, locale: 'en' });
    page.setDefaultTimeout(START_MS / 2);
    await page.goto(link.href);
    await page.getByRole('navigation').first().waitFor();
    return new BrowserUser(page);
  }

  async visit(path: string): Promise<void> {
    await this.page.goto(new URL(path, this.page.url()).href);
  }

  press(name: string, within = this.page.getByRole('main')): Promise<void> {
    return within.getByRole('button', { name }).first().click();
  }

  /** Starts the action of the open dialog, and closes the dialog when the action has succeeded. */
  async complete(name: string): Promise<void> {
    await this.press(name, this.dialog);
    await this.dialog.getByText('Done', { exact: true }).or(this.dialog.getByRole('alert')).waitFor();
    expect(await this.dialog.getByRole('alert').allTextContents()).toEqual([]);
    await this.press('Close', this.dialog);
  }

  /** Sends a request with the user's session: a POST if it has a body. */
  request(path: string, body?: object): Promise<{ status: number; text: string }> {
    return this.page.evaluate(
      async ({ url, json }) => {
        const { csrfToken } = (await (await fetch('/api/session')).json()) as { csrfToken: string };
        const headers = { 'x-csrf-token': csrfToken, 'content-type': 'application/json' };
        const response = await fetch(url, json ? { method: 'POST', headers, body: json } : {});
        return { status: response.status, text: await response.text() };
      },
      { url: path, json: body && JSON.stringify(body) },
    );
  }
}
