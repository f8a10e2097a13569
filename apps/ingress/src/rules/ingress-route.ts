import { type HTTPIngressPath, type Ingress } from '#api';
import { type DeepReadonly, keyOf, utf8HeaderValue } from '#machinery';
import { type FieldChanges, type PathMatch, type Route, type WeightedBackend } from '../table/routing-table';
import { nginxPrefix } from './annotations/catalog';
import { type IngressSettings } from './annotations/settings';
import { type HostRoute, isAcmeChallenge } from './host-rules';

export type IngressPath = DeepReadonly<HTTPIngressPath>;

/** nginx turns a rewrite to such a target into a redirect. */
const absoluteUrl = /^(?:https?:\/\/|\$scheme)/;

/** The route for one path of an Ingress. */
export function ingressRoute(
  ingress: DeepReadonly<Ingress>,
  rule: IngressPath,
  settings: IngressSettings,
  backends: readonly WeightedBackend[],
): HostRoute {
  const path = pathMatch(ingress, rule);
  const { rewriteTarget, host } = settings;
  const rewrites = rewriteTarget !== undefined && rewriteTarget !== path.value;
  const { namespace = '', name = '' } = ingress.metadata ?? {};
  const { service } = rule.backend;
  const variables = {
    namespace,
    ingress_name: name,
    service_name: service?.name ?? '',
    service_port: String(service?.port?.number ?? service?.port?.name ?? ''),
    location_path: utf8HeaderValue(path.value).replace(/[\0- \x7f]/g, ''),
  };
  const hasVariables =
    settings.route.externalAuth !== undefined || nginxValues(ingress).some((one) => one.includes('$'));
  const route: Route = {
    owner: keyOf(ingress),
    path,
    backends,
    ...settings.route,
    ...(rewrites ? rewriteOf(rewriteTarget, settings) : {}),
    clientCertificate: host.clientCertificate,
    ...(hasVariables ? { variables } : {}),
    // The CA that validates a challenge has no credentials, and the host may have no certificate yet.
    ...(isAcmeChallenge(path)
      ? { redirectsToHttps: false, basicAuth: undefined, externalAuth: undefined, clientCertificate: undefined }
      : {}),
  };
  return { route, usesExpressions: rewrites || settings.usesExpressions };
}

/** `ImplementationSpecific` means a prefix of characters in an Ingress that was written for ingress-nginx, and of path elements in others. */
export function pathMatch(ingress: DeepReadonly<Ingress>, { path, pathType }: IngressPath): PathMatch {
  const value = path || '/';
  if (pathType === 'Exact') return { type: 'exact', value };
  const isForNginx = ingress.spec?.ingressClassName === 'nginx' || nginxValues(ingress).length > 0;
  return { type: pathType === 'ImplementationSpecific' && value !== '/' && isForNginx ? 'start' : 'prefix', value };
}

function nginxValues({ metadata }: DeepReadonly<Ingress>): readonly string[] {
  return Object.entries(metadata?.annotations ?? {}).flatMap(([key, value]) =>
    key.startsWith(nginxPrefix) ? [value] : [],
  );
}

function rewriteOf(target: string, { route, forwardedPrefix }: IngressSettings): Partial<Route> {
  const rewrite = { type: 'groups', value: target } as const;
  if (absoluteUrl.test(target)) return { redirect: route.redirect ?? { status: 302, path: rewrite, isAbsolute: true } };
  if (forwardedPrefix === undefined) return { rewrite };
  const { set = [], add = [], remove = [] }: Partial<FieldChanges> = route.requestFields ?? {};
  return { rewrite, requestFields: { set: [...set, ['x-forwarded-prefix', forwardedPrefix]], add, remove } };
}
