import { Discovery } from '../../kubernetes';
import { FakeBrowser, type FakeRequest, pod, podType } from '../../kubernetes/environment.fixture';
import { applyManifests } from './apply';
import { parseManifests } from './manifests';

const manifest = (name: string, kind = 'Pod') => `apiVersion: v1\nkind: ${kind}\nmetadata:\n  name: ${name}\n`;
const namespaceType = { ...podType, plural: 'namespaces', kind: 'Namespace', isNamespaced: false };

function apply(text: string, response: (request: FakeRequest) => unknown, isDryRun = true) {
  const browser = new FakeBrowser(response);
  const discovery = new Discovery([podType, namespaceType]);
  const options = { namespace: 'shop', unknownKind: 'unknown kind' };
  return { browser, result: applyManifests(browser.client, discovery, parseManifests(text), options, isDryRun) };
}
const missing = { kind: 'Status', code: 404, message: 'not found' };
const echo = ({ init }: FakeRequest): unknown => (init.method === 'GET' ? missing : JSON.parse(init.body as string));

describe('applyManifests', () => {
  it('tells new objects from changed ones', async () => {
    const response = (request: FakeRequest) =>
      request.init.method === 'GET' && request.url.pathname.endsWith('/b') ? pod('b', '1') : echo(request);
    const { browser, result } = apply(`${manifest('a')}---\n${manifest('b')}`, response);
    const { changes, refusals } = await result;
    expect(changes.map(({ before, after }) => [before?.metadata.name, after?.metadata.name])).toEqual([
      [undefined, 'a'],
      ['b', 'b'],
    ]);
    expect(refusals).toEqual([]);
    expect(browser.requests[1]?.url.pathname).toBe('/kubernetes/api/v1/namespaces/shop/pods/a');
    expect(browser.requests[1]?.url.searchParams.get('dryRun')).toBe('All');
  });

  it('finds refusals in the right document, and all of them before anything is stored', async () => {
    const text = `${manifest('a')}---\n${manifest('b', 'Cat')}---\n${manifest('c')}`;
    const refuse = { kind: 'Status', code: 422, details: { causes: [{ field: 'metadata.name', message: 'taken' }] } };
    const { result } = apply(text, (request) => (request.init.method === 'GET' ? missing : refuse));
    const { refusals } = await result;
    const places = refusals.map(({ from, message }) => [text.slice(0, from).split('\n').length, message]);
    expect(places).toEqual([
      [4, 'taken'],
      [6, 'unknown kind'],
      [14, 'taken'],
    ]);
  });

  it('cannot check what needs an earlier object of the same text', async () => {
    const text = `${manifest('new', 'Namespace')}---\n${manifest('a')}`;
    const isPod = ({ url }: FakeRequest) => url.pathname.includes('/pods/');
    const { result } = apply(text, (request) => (isPod(request) ? missing : echo(request)));
    const { changes, refusals } = await result;
    expect(changes.map(({ after }) => after !== undefined)).toEqual([true, false]);
    expect(refusals).toEqual([]);
  });
});
