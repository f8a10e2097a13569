import { type PodTemplateSpec, type Secret } from '#api';
import { digestOf, labelValue, type Manifest, projectLabel, serviceLabel } from '#compose';
import { UserError } from '#machinery';
import { servicesIn } from '../control/removal';
import { type Snapshot } from '../control/snapshot';
import { containersOf } from '../state/image-facts';
import { splitByService } from '../state/pod-members';
import {
  asJob,
  digestAnnotation,
  isScheduled,
  isWorkload,
  originAnnotation,
  serviceOf,
} from '../state/project-objects';
import { type RecordContent } from '../state/records';
import { plannedRevision } from '../state/revisions';
import { revisionAnnotation } from '../state/service-state';
import { type ApiSession } from '../state/session';
import { editedVariablesAnnotation } from '../up/describe-changes';
import { saltAnnotation, saltOf, secretKeyOf } from '../up/private-values';
import { type VariableContent } from './content';
import { type RolloutStart } from './files-rollout';
import { RestoreRollout } from './restore-rollout';

/** Only the edited service is touched: stopped services stay stopped, and other Jobs do not run. @throws UserError */
export function openVariableRollout(
  session: ApiSession,
  edit: VariableContent,
  now: Snapshot,
  dependencies: RecordContent['dependencies'],
  start: RolloutStart = {},
): RestoreRollout {
  const manifests = editVariable(now.manifests, edit);
  const only = manifests
    .filter((one) => isWorkload(one) && servicesIn(one).includes(labelValue(edit.service)))
    .map(serviceOf);
  return new RestoreRollout(session, { manifests, dependencies }, now, { ...start, jobs: true, only });
}

/**
 * The project's objects with one variable changed, in a new Secret. They stay as they are if the variable has that value already.
 * @throws UserError
 */
function editVariable(
  manifests: readonly Manifest[],
  edit: Omit<VariableContent, 'type' | 'flags'>,
): readonly Manifest[] {
  const { service, name } = edit;
  const original = manifests.find((one) => isWorkload(one) && servicesIn(one).includes(labelValue(service)));
  if (manifests.some((one) => isScheduled(one) && serviceOf(one) === labelValue(service)))
    throw new UserError(`${service} has a schedule; change its variable in the files, and run nestor compose up`);
  if (original === undefined) throw new UserError(`the project has no service ${service}`);
  const member = splitByService(asJob(original).spec?.template ?? {}).find(
    (one) => serviceOf(one) === labelValue(service),
  );
  const edited = withVariable(manifests, original, { ...edit, container: member?.spec?.containers[0]?.name ?? '' });
  if (edited === undefined) return manifests;
  const { annotations = {} } = edited.workload.metadata;
  const names = new Set([...(annotations[editedVariablesAnnotation]?.split(',') ?? []), name]);
  annotations[editedVariablesAnnotation] = [...names].join();
  return [...manifests.map((one) => (one === original ? edited.workload : one)), edited.secret];
}

/**
 * A copy of the workload whose container has this value in a new Secret. Undefined if the variable has that value already.
 * @throws UserError
 */
export function withVariable(
  manifests: readonly Manifest[],
  original: Manifest,
  edit: Pick<VariableContent, 'name' | 'value' | 'salt'> & { readonly container: string },
): { workload: Manifest; secret: Manifest } | undefined {
  const { name, value } = edit;
  const service = serviceOf(original);
  const workload = structuredClone(original);
  const template = asJob(workload).spec?.template as PodTemplateSpec;
  const container = containersOf(template).find((one) => one.name === edit.container)!;
  const { env = [] } = container;
  if (env.some(({ valueFrom }) => valueFrom?.secretKeyRef === undefined))
    throw new UserError(
      `an older version has started ${service}; run nestor compose up --force-recreate ${service} first`,
    );
  const secrets = manifests.filter((one) => one.kind === 'Secret' && serviceOf(one) === serviceOf(workload));
  const earlier: Secret | undefined = secrets.find(
    (one) => one.metadata.name === env[0]?.valueFrom?.secretKeyRef?.name,
  );
  const { [secretKeyOf(name)]: before, ...data } = earlier?.data ?? {};
  const after = value === null ? undefined : Buffer.from(value).toString('base64');
  if (before === after) return undefined;
  if (after !== undefined) data[secretKeyOf(name)] = after;

  const salt = secrets.map(saltOf).find(Boolean) ?? edit.salt;
  const digest = digestOf([salt, data], 10);
  const { namespace, labels = {}, annotations = {} } = workload.metadata;
  const secret: Manifest & Secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: `${container.name}-env-${digest}`,
      namespace,
      labels: { [projectLabel]: labels[projectLabel] ?? '', [serviceLabel]: serviceOf(workload) ?? '' },
      annotations: {
        [saltAnnotation]: salt,
        [digestAnnotation]: digest,
        [originAnnotation]: annotations[originAnnotation] ?? '',
      },
    },
    data,
  };
  const names = [...new Set([...env.map((one) => one.name), name])].filter((one) => one !== name || value !== null);
  container.env = names.map((one) => ({
    name: one,
    valueFrom: { secretKeyRef: { name: secret.metadata.name, key: secretKeyOf(one) } },
  }));
  // With other digests, the next `up` sees that the service differs from its files.
  workload.metadata.annotations = {
    ...annotations,
    [digestAnnotation]: digestOf([annotations[digestAnnotation], digest]),
  };
  Object.assign(template.metadata?.annotations ?? {}, {
    [revisionAnnotation]: digestOf([plannedRevision(asJob(workload)), digest]),
  });
  return { workload, secret };
}
