import { type UpOptions } from '../commands/up';
import { ineffectiveOptions } from './ineffective-options';

const defaults = { runtime: 'auto', nodes: 1, ingressHttpPort: 80, ingressHttpsPort: 443 };

it.each<[Partial<UpOptions>, string[]]>([
  [{}, []],
  [{ ingress: true, ingressHttpPort: 8080 }, []],
  [{ ingressHttpPort: 8080 }, ['--ingress-http-port has no effect without --ingress']],
  [{ federation: true, nodes: 3 }, ['--nodes has no effect with --federation, which runs no pods']],
])('finds the options without effect in %j', (options, notes) => {
  expect(ineffectiveOptions({ ...defaults, ...options } as UpOptions)).toEqual(notes);
});
