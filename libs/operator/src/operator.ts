import { Module, type ModuleMetadata, type Type } from '@nestjs/common';
import { type CacheSelector } from '#controller';
import { isDns1035Label, type KubernetesObject } from '#machinery';
import { checkOptions, DefinitionError } from './definition-error';
import { type ManifestOptions, operatorManifests } from './manifests/operator-manifests';
import { type OperatorDefinition, readDefinition } from './operator-definition';
import { type CustomResource } from './resources/define-resource';

export interface OperatorOptions extends Omit<ModuleMetadata, 'controllers'> {
  /** Names the Deployment, the roles, the Lease, the field manager and the source of events. */
  readonly name: string;
  /** Further resources and versions for its CRDs. Those that a reconciler or a webhook names are included anyway. */
  readonly resources?: readonly CustomResource[];
  /** Only the selected objects of these resources are listed, watched and cached. */
  readonly caches?: readonly CacheSelector[];
}

const DEFINITION = Symbol('operator');
/** `nestor operator manifests` calls this method of an exported class, so the project's version of this package does the work. */
const MANIFESTS = Symbol.for('nestor.operator.manifests');
/** Leaves room for `-webhook` in the name of a Service. */
const maxNameLength = 55;

/** Marks the root module of an operator. It takes `imports`, `providers` and `exports` as Nest's `@Module` does. */
export function Operator(options: OperatorOptions): ClassDecorator {
  checkOptions('@Operator', options, ['name', 'resources', 'caches', 'imports', 'providers', 'exports']);
  const { name, resources = [], caches = [], ...metadata } = options;
  if (typeof name !== 'string' || name.length > maxNameLength || isDns1035Label(name).length > 0) {
    throw new DefinitionError(
      `the name "${name}" must have at most ${maxNameLength} lower-case letters, digits and dashes`,
    );
  }
  return (target) => {
    const module = target as unknown as Type<unknown>;
    Module(metadata)(target);
    // Read on demand, when all decorators have run and forward references can be resolved.
    Reflect.defineMetadata(DEFINITION, () => readDefinition(name, module, resources, caches), target);
    Object.defineProperty(target, MANIFESTS, { value: (given: ManifestOptions) => manifestsOf(module, given) });
  };
}

/** The objects that install the operator in a cluster, in the order in which to apply them. @throws DefinitionError */
export function manifestsOf(module: Type<unknown>, options: ManifestOptions = {}): KubernetesObject[] {
  return operatorManifests(definitionOf(module), options);
}

export function definitionOf(module: Type<unknown>): OperatorDefinition {
  const read = Reflect.getMetadata(DEFINITION, module) as (() => OperatorDefinition) | undefined;
  if (read === undefined) throw new DefinitionError(`${module.name} needs @Operator({ name, providers })`);
  return read();
}
