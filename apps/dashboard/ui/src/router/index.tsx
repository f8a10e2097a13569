import { type AnchorHTMLAttributes, type MouseEvent, useSyncExternalStore } from 'react';

export {
  type ObjectAddress,
  type ProjectAddress,
  type ReleaseAddress,
  listPath,
  objectPath,
  parsePath,
  projectPath,
  releasePath,
} from './routes';

export interface Location {
  path: string;
  query: URLSearchParams;
}

const changed = 'nestor:navigated';
let current: { href: string; location: Location } | undefined;

/** The same object until the address changes. */
function readLocation(): Location {
  const { href, pathname, search } = window.location;
  if (current?.href !== href) current = { href, location: { path: pathname, query: new URLSearchParams(search) } };
  return current.location;
}

function subscribe(listener: () => void): () => void {
  window.addEventListener('popstate', listener);
  window.addEventListener(changed, listener);
  return () => {
    window.removeEventListener('popstate', listener);
    window.removeEventListener(changed, listener);
  };
}

export const useLocation = (): Location => useSyncExternalStore(subscribe, readLocation);

export function navigate(to: string, { replace = false } = {}): void {
  if (replace) history.replaceState(null, '', to);
  else history.pushState(null, '', to);
  window.dispatchEvent(new Event(changed));
}

/** Changes parameters of the address in place; `undefined` and `''` remove one. */
export function replaceQuery(changes: Record<string, string | undefined>): void {
  const query = new URLSearchParams(window.location.search);
  for (const [name, value] of Object.entries(changes)) {
    if (value) query.set(name, value);
    else query.delete(name);
  }
  const search = query.toString();
  navigate(window.location.pathname + (search ? `?${search}` : ''), { replace: true });
}

type LinkProps = AnchorHTMLAttributes<HTMLAnchorElement> & { to: string };

/** A link within the page. With a modifier key, or another `target`, the browser follows it as usual. */
export function Link({ to, onClick, ...rest }: LinkProps) {
  const follow = (event: MouseEvent<HTMLAnchorElement>) => {
    onClick?.(event);
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey;
    if (event.defaultPrevented || !isPlain || rest.target) return;
    event.preventDefault();
    navigate(to);
  };
  return <a {...rest} href={to} onClick={follow} />;
}
