import { posix } from 'node:path';
import { RequestMethod } from '@nestjs/common';
import { type ServedMethods } from '../../../../apps/store/src/served-methods';
import { type InterfaceRecord } from '../record';
import { type Checkout } from './checkout';
import { constructWith, createStub, type Declarer } from './stub';

/** Servers without a table of routes, with their files and the pattern of a route in the source. */
const ROUTES_IN_CODE: readonly (readonly [server: string, files: string, route: RegExp])[] = [
  ['gateway', 'apps/gateway/', /'(\/nestor\/v\d[^']*)'/g],
  ['gateway', 'libs/bus/', /'(\/nestor\/v\d[^']*)'/g],
  ['servers-api', 'libs/servers-api/', /'((?:backups|volumes)\/[\w-]+)':/g],
  ['ingress', 'apps/ingress/src/proxy/', /'(\/[\w-]*healthz)'/g],
  ['store', 'apps/store/src/json-gateway/', /'(\/[^']+)':/g],
  ['store-peers', 'libs/store/peers/', /'(\/nestor\.store[^']+)'/g],
  ['registry', 'libs/images/', /'((?:GET|PUT|POST|PATCH|DELETE) [a-z/]+|\/v2\/_catalog)'/g],
  ['every-process', 'libs/process/', /'(\/metrics|\/debug\/[^']+)'/g],
];

/** Records the gRPC methods, and the HTTP routes that the gateway's discovery does not list. */
export function recordRoutes(checkout: Checkout, record: InterfaceRecord): void {
  for (const path of checkout.findFiles(/^@Controller\(/m)) {
    const server = path.split('/')[1];
    for (const [, name = ''] of checkout.sources.get(path)!.matchAll(/^@Controller\(.*?^(?:export )?class (\w+)/gms))
      for (const route of listNestRoutes(checkout.loadDeclaration(path, name))) record.add(`route ${server} ${route}`);
  }

  const kubeletRoutes = checkout.loadDeclaration<Record<string, string[]>>('apps/node-agent/src/server', 'routes');
  for (const path of Object.values(kubeletRoutes).flat()) record.add(`route node-agent ${path}`);

  for (const [server, files, pattern] of ROUTES_IN_CODE) {
    const texts = [...checkout.sources].filter(([path]) => path.startsWith(files)).map(([, text]) => text);
    for (const [, route] of texts.join('').matchAll(pattern)) record.add(`route ${server} ${route}`);
  }

  const methods = checkout.loadDeclaration<Declarer<ServedMethods>>('apps/store', 'ServedMethods');
  for (const [path, { kind }] of constructWith(createStub(), methods).byPath) record.add(`grpc ${path}`, kind);
}

function listNestRoutes(controller: Declarer): string[] {
  const readPaths = (target: object): string[] =>
    [(Reflect.getMetadata('path', target) ?? []) as string | string[]].flat();
  return listMethods(controller.prototype as object).flatMap((handler) => {
    const method = Reflect.getMetadata('method', handler) as RequestMethod | undefined;
    if (method === undefined) return [];
    return readPaths(controller).flatMap((prefix) =>
      readPaths(handler).map((path) => `${RequestMethod[method]} ${posix.resolve('/', `./${prefix}/${path}`)}`),
    );
  });
}

/** Includes inherited methods. */
function listMethods(prototype: object | null): object[] {
  if (prototype === null) return [];
  const own = Object.values(Object.getOwnPropertyDescriptors(prototype)).map(({ value }): unknown => value);
  return [...own.filter((value) => typeof value === 'function'), ...listMethods(Reflect.getPrototypeOf(prototype))];
}
