// The pages of the manual, and where their links lead on the site.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { parsePage, renderPage } from './markdown.mjs';

const TOP_PAGES = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md'];
const EXTERNAL = /^([a-z][a-z\d+.-]*:|\/\/)/i;
const PICTURE = /\.(png|svg|gif|jpe?g|webp)$/i;

/** A README is the page of its folder, as on GitHub. */
export const toSitePath = (page) => page.replace(/(^|\/)README\.md$/, '$1index.md');

const toRoute = (page) => `/${page.replace(/(^|\/)README\.md$/, '$1').replace(/\.md$/, '.html')}`;

/** All paths are relative to the checkout, with forward slashes. */
export class Manual {
  /** The files that the rendered pages need beside them, such as pictures. */
  assets = new Set();
  /** One message for each broken link of the rendered pages. */
  brokenLinks = [];
  #parsed = new Map();

  /**
   * @param base the path at which the site is served, without a final slash
   * @param repositoryUrl if it is undefined, links to source files become plain text
   */
  constructor({ root, base = '', repositoryUrl }) {
    this.root = root;
    this.base = base;
    this.repositoryUrl = repositoryUrl;
    const inDocs = readdirSync(join(root, 'docs'), { recursive: true }).map(
      (path) => `docs/${path.replaceAll('\\', '/')}`,
    );
    this.pages = [...TOP_PAGES, ...inDocs.filter((path) => path.endsWith('.md')).sort()];
  }

  parse(page) {
    if (!this.#parsed.has(page)) this.#parsed.set(page, parsePage(readFileSync(join(this.root, page), 'utf8')));
    return this.#parsed.get(page);
  }

  /** Returns the page's HTML, and adds to `assets` and `brokenLinks`. */
  render(page, renderCode) {
    const resolveLink = (target) => {
      const link = this.resolveLink(page, target);
      return link?.startsWith('/') && !EXTERNAL.test(link) ? this.base + link : link;
    };
    return renderPage(this.parse(page), { resolveLink, renderCode });
  }

  /** Returns a path on the site without `base`, or an address elsewhere. Undefined if the link is broken or has nowhere to lead. */
  resolveLink(page, target) {
    if (EXTERNAL.test(target)) return target;
    const { path, anchor } = this.#locate(page, target);
    const problem = this.#findProblem(path, anchor);
    if (problem !== undefined) {
      this.brokenLinks.push(`${page}: the link to ${target} is broken, because ${problem}`);
      return undefined;
    }
    const hash = anchor === '' ? '' : `#${anchor}`;
    const sitePage = [path, posix.join(path, 'README.md')].find((candidate) => this.pages.includes(candidate));
    if (sitePage !== undefined) return encodeURI(toRoute(sitePage) + hash);
    const isFolder = statSync(join(this.root, path)).isDirectory();
    if (!isFolder && (PICTURE.test(path) || path.startsWith('docs/'))) {
      this.assets.add(path);
      return encodeURI(`/${path}${hash}`);
    }
    if (this.repositoryUrl === undefined) return undefined;
    return `${this.repositoryUrl}/${isFolder ? 'tree' : 'blob'}/HEAD/${encodeURI(path + hash)}`;
  }

  #locate(page, target) {
    const [address, anchor = ''] = target.split('#');
    const relative = decodeURIComponent(address.split('?')[0]);
    // On GitHub, a path that begins with a slash starts at the top of the repository.
    const folder = relative.startsWith('/') ? '.' : posix.dirname(page);
    return { path: relative === '' ? page : posix.join(folder, relative), anchor: decodeURIComponent(anchor) };
  }

  #findProblem(path, anchor) {
    if (path.split('/')[0] === '..') return 'it leaves the repository';
    if (!existsSync(join(this.root, path))) return `${path} does not exist`;
    const page = statSync(join(this.root, path)).isDirectory() ? posix.join(path, 'README.md') : path;
    if (anchor === '' || !page.endsWith('.md')) return undefined;
    const hasAnchor = existsSync(join(this.root, page)) && this.parse(page).anchors.has(anchor);
    return hasAnchor ? undefined : `${page} has no such heading`;
  }
}
