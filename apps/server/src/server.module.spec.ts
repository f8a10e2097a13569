import { type DynamicModule, type Type } from '@nestjs/common';
import { type OperationContract, operations } from '#servers-api/operations';
import { SupersededModule } from './cluster/membership/superseded.module';
import { WorkerModule } from './cluster/worker/worker-service';
import { ServedOperation } from './machine/api/caller.guard';
import { ServerModule } from './server.module';
import { VolumesModule } from './volumes/replication/volumes.module';

function listControllers(imported: Type | DynamicModule): Type[] {
  const { module, controllers = [], imports = [] } = 'module' in imported ? imported : { module: imported };
  const read = (key: string) => (Reflect.getMetadata(key, module) ?? []) as Type[];
  return [
    ...controllers,
    ...read('controllers'),
    ...[...(imports as Type[]), ...read('imports')].flatMap(listControllers),
  ];
}

/** The URL path and the operation of each route. A route that was declared without `@Operation` has no operation. */
function listRoutes(controller: Type): { path: string; operation: unknown }[] {
  const prefix = Reflect.getMetadata('path', controller) as string;
  return Object.values(Object.getOwnPropertyDescriptors(controller.prototype))
    .map(({ value }): unknown => value)
    .filter((method): method is object => typeof method === 'function' && Reflect.hasMetadata('method', method))
    .map((method) => ({
      path: prefix + String(Reflect.getMetadata('path', method)),
      operation: Reflect.getMetadata(ServedOperation.KEY, method) as unknown,
    }));
}

const contract = Object.values(operations).flatMap((group) => Object.values<OperationContract>(group));
const byPath = (a: { path: string }, b: { path: string }): number => a.path.localeCompare(b.path);

describe.each([
  ['server', [ServerModule, VolumesModule]],
  ['superseded server', [SupersededModule]],
  ['worker', [WorkerModule]],
] as const)('a %s', (machine, modules) => {
  it('has one route for each of its operations in the contract, and no other route', () => {
    const controllers = new Set(modules.flatMap(listControllers));
    const expected = contract
      .filter(({ servedBy }) => servedBy.includes(machine))
      .map((operation) => ({ path: `/${operation.path}`, operation }));
    expect([...controllers].flatMap(listRoutes).sort(byPath)).toEqual(expected.sort(byPath));
  });
});
