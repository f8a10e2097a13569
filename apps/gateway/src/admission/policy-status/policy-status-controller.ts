import { resources, type ValidatingAdmissionPolicy } from '#api';
import { type DeepReadonly } from '#machinery';
import { ResourceController } from '../../core/resources/resource-controller';
import type * as checks from './type-checks';

/** Writes the result of type checks to the status of ValidatingAdmissionPolicies. */
export class PolicyStatusController extends ResourceController<ValidatingAdmissionPolicy> {
  protected readonly resource = resources.validatingAdmissionPolicies;

  protected async reconcile(policy: DeepReadonly<ValidatingAdmissionPolicy>): Promise<boolean> {
    const { generation } = policy.metadata ?? {};
    if (generation === undefined || policy.status?.observedGeneration === generation) return true;
    const expressionWarnings = loadChecks().typeCheck(policy, this.table);
    const typeChecking = expressionWarnings.length === 0 ? {} : { expressionWarnings };
    const status = { ...policy.status, observedGeneration: generation, typeChecking };
    await this.client.update(this.resource, { ...policy, status }, { subresource: 'status' });
    return true;
  }
}

/** Loads the language of expressions on demand: most clusters have no policies. */
function loadChecks(): typeof checks {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./type-checks') as typeof checks;
}
