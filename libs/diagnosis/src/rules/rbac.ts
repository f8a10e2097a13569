import { formatRef, type ObjectRef, refOf } from '../problem';
import { type ClusterView, nameOf, namespaceOf } from '../cluster-view';
import { type Context, type Finding, problem, type RuleResult } from '../finding';
import { hintsFor, nearName } from '../near-names';
import { wordsOf } from '../settings';
import { type Of } from '../snapshot';
import { type ContainerInPod } from './container-in-pod';

type Binding = Of<'RoleBinding'> | Of<'ClusterRoleBinding'>;

export function* rbacFindings({ view }: Context): Iterable<Finding> {
  for (const binding of [...view.live('RoleBinding'), ...view.live('ClusterRoleBinding')]) {
    // Distributions ship bindings for components that they do not run.
    if (/^(system|kubeadm|eks):/.test(nameOf(binding))) continue;
    for (const found of bindingProblems(view, binding)) yield { ...found, object: refOf(binding), severity: 'warning' };
  }
}

/** wget and curl print only the status, so the request is taken from the command. */
function deniedRequest(line: string, { workload, container }: ContainerInPod): string[] {
  const logged = /User \\?"([^"\\]+)\\?" cannot (\w+) resource \\?"([^"\\]+)/.exec(line);
  if (logged !== null) return logged.slice(1);
  if (!/\b403\b/.test(line)) return [];
  const request = /\/(?:api|apis\/[\w.]+)\/v\w+\/(?:namespaces\/[^/\s]+\/)?([a-z]+)(\/\w)?/;
  const command = wordsOf(container).join(' ');
  const [, resource, name] = (/kubernetes\.default|KUBERNETES_SERVICE/.test(command) && request.exec(command)) || [];
  const user = `system:serviceaccount:${workload.namespace}:${workload.spec.serviceAccountName ?? 'default'}`;
  return resource === undefined ? [] : [user, name ? 'get' : 'list', resource];
}

export function apiAccessProblem(line: string, subject: ContainerInPod, view: ClusterView): RuleResult | undefined {
  const [user, verb = '', resource = ''] = deniedRequest(line, subject);
  if (user === undefined) return undefined;
  const details = { field: ['serviceAccountName'], symptomOf: brokenBindingOf(view, user) };
  const { namespace } = subject.workload;
  const isDefault = user === `system:serviceaccount:${namespace}:default`;
  const name = isDefault ? unusedAccountWith(view, namespace, verb, resource) : undefined;
  if (name !== undefined) return problem('service-account-unused', { name, verb, resource }, details);
  const account = subject.workload.spec.serviceAccountName;
  for (const binding of isDefault
    ? []
    : [...view.within('RoleBinding', namespace), ...view.all('ClusterRoleBinding')]) {
    const namesakes = (binding.subjects ?? []).filter(
      (each) => each.kind === 'ServiceAccount' && each.name === account,
    );
    const named = namesakes.map((each) => each.namespace ?? namespace);
    if (named.length > 0 && !named.includes(namespace) && grants(view, binding, verb, resource))
      return problem(
        'subject-wrong-namespace',
        { user, binding: formatRef(refOf(binding)), named: named.join(', '), namespace },
        details,
      );
  }
  return problem('api-access-denied', { user, verb, resource }, details);
}

function grants(view: ClusterView, binding: Binding, verb: string, resource: string): boolean {
  const { kind, name } = binding.roleRef;
  const role = kind === 'Role' ? view.find('Role', namespaceOf(binding), name) : view.find('ClusterRole', '', name);
  const covers = (names: readonly string[] = [], wanted: string): boolean =>
    names.includes(wanted) || names.includes('*');
  return (role?.rules ?? []).some(({ verbs, resources }) => covers(verbs, verb) && covers(resources, resource));
}

/** A ServiceAccount that has a permission, and that no pod uses. It was probably created for the pod that lacks the permission. */
function unusedAccountWith(view: ClusterView, namespace: string, verb: string, resource: string): string | undefined {
  const used = new Set(view.within('Pod', namespace).map(({ spec }) => spec?.serviceAccountName ?? 'default'));
  const accounts = accountsWith(view, namespace, verb, resource);
  return accounts.find((name) => !used.has(name) && !view.isMissing('ServiceAccount', namespace, name));
}

export function accountsWith(view: ClusterView, namespace: string, verb: string, resource: string): string[] {
  return [...view.within('RoleBinding', namespace), ...view.all('ClusterRoleBinding')]
    .filter((binding) => !nameOf(binding).startsWith('system:') && grants(view, binding, verb, resource))
    .flatMap(({ subjects = [] }) => subjects)
    .filter((subject) => subject.kind === 'ServiceAccount' && (subject.namespace ?? namespace) === namespace)
    .map(({ name }) => name);
}

/** A binding that was meant for the user, but whose role or subject is wrong. */
function brokenBindingOf(view: ClusterView, user: string): ObjectRef | undefined {
  const [, namespace, account] = /^system:serviceaccount:([^:]+):(.+)$/.exec(user) ?? [];
  if (namespace === undefined) return undefined;
  const isMeantForAccount = (binding: Binding, { id, params, suggestion }: RuleResult): boolean => {
    if (id === 'subject-missing') {
      const meant = suggestion?.includes('/') ? suggestion : `${params['namespace']}/${suggestion}`;
      return meant === `${namespace}/${account}`;
    }
    return (binding.subjects ?? []).some(
      (subject) => subject.name === account && (subject.namespace ?? namespaceOf(binding)) === namespace,
    );
  };
  const broken = [...view.within('RoleBinding', namespace), ...view.all('ClusterRoleBinding')].find((binding) =>
    [...bindingProblems(view, binding)].some((found) => isMeantForAccount(binding, found)),
  );
  return broken && refOf(broken);
}

function* bindingProblems(view: ClusterView, binding: Binding): Iterable<RuleResult> {
  const { name } = binding.roleRef;
  const kind = binding.roleRef.kind === 'Role' ? 'Role' : 'ClusterRole';
  const scope = kind === 'Role' ? namespaceOf(binding) : '';
  if (view.isMissing(kind, scope, name)) {
    yield problem('role-missing', { kind, name }, { field: ['roleRef', 'name'], ...hintsFor(view, kind, scope, name) });
  }
  for (const [index, subject] of (binding.subjects ?? []).entries()) {
    const { namespace = namespaceOf(binding), name: account } = subject;
    if (
      subject.kind !== 'ServiceAccount' ||
      account === 'default' ||
      !view.isMissing('ServiceAccount', namespace, account)
    )
      continue;
    // A binding may wait for an account that comes later, so only a likely mistake counts.
    const elsewhere =
      view.find('ServiceAccount', namespaceOf(binding), account) ?? view.named('ServiceAccount', account)[0];
    const suggestion =
      nearName(account, view.names('ServiceAccount', namespace)) ??
      (elsewhere && `${namespaceOf(elsewhere)}/${account}`);
    if (suggestion)
      yield problem('subject-missing', { name: account, namespace }, { field: ['subjects', index], suggestion });
  }
}
