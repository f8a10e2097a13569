import { type Browser, type BrowserContextOptions, type Page } from 'playwright-core';
import { launchBrowser } from '../../tools/browser';
import { NestorCluster, type NestorOptions } from '../../tools/nestor';

/** A cluster with its dashboard and PostgreSQL, and a browser. */
export class DashboardLab {
  /** Errors in the console of all pages, such as violations of the security policy, and exceptions. Expected to be empty. */
  readonly problems: string[] = [];

  private constructor(
    readonly cluster: NestorCluster,
    public url: string,
    private readonly browser: Browser,
  ) {}

  /** Uses the `fake` runtime, which simulates pods, unless the options name another one. */
  static async start(options: NestorOptions = {}): Promise<DashboardLab> {
    const cluster = new NestorCluster({ runtime: 'fake', ...options, dashboard: true });
    try {
      const url = await startCluster(cluster);
      return new DashboardLab(cluster, url, await launchBrowser());
    } catch (error) {
      await cluster.purge();
      throw error;
    }
  }

  /** Starts the cluster again after it was stopped or killed. */
  async restart(): Promise<void> {
    this.url = await startCluster(this.cluster);
  }

  async stop(): Promise<void> {
    await this.browser.close();
    await this.cluster.purge();
  }

  /** A page of a new browser profile, signed in as administrator. `path` is the path of a route, such as `/resources/pods`. */
  async open(path = '/', options: BrowserContextOptions = {}): Promise<Page> {
    const page = await this.newPage(options);
    await page.goto(await this.link());
    await page.getByRole('navigation').first().waitFor();
    if (path !== '/') await page.goto(`${this.url}${path}`);
    return page;
  }

  /** Signed in with a token, for example of `serviceAccount`. */
  async openAs(token: string, path = '/', options: BrowserContextOptions = {}): Promise<Page> {
    const page = await this.newPage(options);
    await page.goto(`${this.url}/login`);
    await page.getByRole('textbox').fill(token);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('navigation').first().waitFor();
    if (path !== '/') await page.goto(`${this.url}${path}`);
    return page;
  }

  /** A page that is not signed in. */
  async newPage(options: BrowserContextOptions = {}): Promise<Page> {
    const context = await this.browser.newContext({ ignoreHTTPSErrors: true, locale: 'en', ...options });
    const page = await context.newPage();
    page.on('pageerror', (error) => this.problems.push(String(error)));
    page.on('console', (message) => {
      // Chromium reports responses with errors, too, and tests cause these on purpose.
      const isResponse = message.text().startsWith('Failed to load resource');
      if (message.type() === 'error' && !isResponse) this.problems.push(message.text());
    });
    return page;
  }

  /** Shows another route as a link would, which costs much less than loading the page again. */
  async navigate(page: Page, path: string): Promise<void> {
    await page.evaluate(
      `history.pushState(null, '', ${JSON.stringify(path)}); dispatchEvent(new PopStateEvent('popstate'))`,
    );
    // The former page has been replaced by the time of the next frame.
    await page.evaluate('new Promise(requestAnimationFrame)');
  }

  /** Pages that stay open keep watching the cluster. */
  async closePages(): Promise<void> {
    await Promise.all(this.browser.contexts().map((context) => context.close()));
  }

  /** A link that signs in once as administrator. */
  async link(): Promise<string> {
    return (await this.cluster.nestor('dashboard', '--url')).stdout.trim();
  }

  /** Creates a ServiceAccount in `default` with a ClusterRole in that namespace only. @returns its token */
  async serviceAccount(name: string, clusterRole: string): Promise<string> {
    await this.cluster.kubectl('create', 'serviceaccount', name);
    const subject = `--serviceaccount=default:${name}`;
    await this.cluster.kubectl('create', 'rolebinding', name, `--clusterrole=${clusterRole}`, subject);
    return (await this.cluster.kubectl('create', 'token', name)).trim();
  }
}

/** @returns the URL of the dashboard */
async function startCluster(cluster: NestorCluster): Promise<string> {
  const { stdout } = await cluster.up();
  const [, url] = /^Dashboard +(https:\S+)/m.exec(stdout) ?? [];
  if (url === undefined) throw new Error(`the dashboard does not run:\n${stdout}`);
  return url;
}
