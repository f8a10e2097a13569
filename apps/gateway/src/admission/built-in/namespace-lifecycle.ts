import { type Namespace, resources } from '#api';
import { forbidden } from '#machinery';
import { checkNamespace, systemNamespaces } from '../../storage/registry/namespace-guard';
import { type AdmissionPlugin, type AdmissionRequest, type LookUp } from '../admission';

/** Rejects new objects in namespaces that are missing or terminating, and the deletion of system namespaces. */
export function namespaceLifecycle(lookUp: LookUp<Namespace>): AdmissionPlugin {
  const check = (request: AdmissionRequest): void | Promise<void> => {
    const { operation, resource, namespace, name } = request;
    const { plural, group } = resource.definition;
    const isNamespace = group === '' && plural === resources.namespaces.plural;
    if (operation === 'DELETE') {
      if (isNamespace && systemNamespaces.has(name)) {
        throw forbidden(resource.groupResource, name, 'this namespace may not be deleted');
      }
      return;
    }
    if (!resource.definition.namespaced || operation !== 'CREATE' || group === 'authorization.k8s.io') return;
    const found = lookUp('', namespace);
    if (found instanceof Promise) return found.then((stored) => checkNamespace(request, stored));
    checkNamespace(request, found);
  };
  return { name: 'NamespaceLifecycle', mutate: check, validate: check };
}
