import { resources, type ServiceAccount } from '#api';
import { restoredFromAnnotation, userNames } from '#teams';
import { type Authorizer, resourceAttributes } from '../../../auth/authz/attributes';
import { type AdmissionPlugin, type AdmissionRequest, type LookUp, refusal } from '../../admission';

/** Keeps a namespace or a user from getting what belonged to an earlier one with the same name. */
export function reusedNameAdmission(accounts: LookUp<ServiceAccount>, authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'ReusedNames',
    validate(request) {
      const { definition } = request.resource;
      if (definition === resources.namespaces) return protectRestoreMark(request, authorizer);
      if (definition === resources.roleBindings && request.operation === 'CREATE')
        return checkBoundUser(request, accounts);
    },
  };
}

/** The annotation opens the past of other Namespace objects, so only a user who may read everything may write it. */
function protectRestoreMark(request: AdmissionRequest, authorizer: Authorizer): void {
  const { object, old, user } = request;
  const mark = object?.metadata?.annotations?.[restoredFromAnnotation];
  if (mark === undefined || mark === old?.metadata?.annotations?.[restoredFromAnnotation]) return;
  const mayReadAll = ['get', 'list'].every(
    (verb) => authorizer.authorize(resourceAttributes(user, { verb, group: '*', resource: '*' })).allowed,
  );
  if (!mayReadAll)
    throw refusal(
      request,
      `the annotation ${restoredFromAnnotation} gives access to the logs and history of earlier namespaces; remove it, or ask an administrator of the cluster to restore the namespace`,
    );
}

/** RBAC binds a name. A restore must not give the role of a removed user to a new user with that name. */
async function checkBoundUser(request: AdmissionRequest, accounts: LookUp<ServiceAccount>): Promise<void> {
  const { labels, annotations } = request.object?.metadata ?? {};
  const name = labels?.[userNames.label];
  const uid = annotations?.[userNames.uidAnnotation];
  if (!name || uid === undefined) return;
  const account = await accounts(userNames.namespace, name);
  // If there is no such user, `nestor user add` deletes the binding before it creates a token.
  if (account === undefined || account.metadata?.uid === uid) return;
  throw refusal(
    request,
    `it was made for an earlier user named ${name}; if today's ${name} should have a role here, run: nestor user grant ${name} --namespace ${request.namespace} --role <role>`,
  );
}
