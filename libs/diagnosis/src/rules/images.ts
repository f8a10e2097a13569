import { type ClusterView, nameOf, namespaceOf } from '../cluster-view';
import { problem, quote, type RuleResult } from '../finding';
import { hintsFor } from '../near-names';
import { type ContainerInPod } from './container-in-pod';

const pullReasons = /^(ErrImagePull|ImagePullBackOff|RegistryUnavailable|ImageInspectError|SignatureValidationFailed)$/;

/** The messages of containerd, CRI-O, Docker and Nestor. The first match counts. */
const pullFailures = [
  [/no match for platform|no matching manifest|no image found in (manifest list|image index)/i, 'image-wrong-platform'],
  [/cannot fetch the uploaded image/, 'image-upload-unavailable'],
  [/toomanyrequests|too many requests|rate limit/i, 'image-rate-limited'],
  [/x509|certificate|HTTP response to HTTPS client|tls: /i, 'registry-untrusted'],
  [
    /no such host|dial tcp|timeout|timed out|connection refused|unreachable|misbehaving|failed to do request|ENOTFOUND|EAI_AGAIN/i,
    'registry-unreachable',
  ],
  [/denied|unauthorized|authoriz|authentication|forbidden|no basic auth/i, 'image-unauthorized'],
  [/not ?found|manifest unknown|name unknown|does not exist|no such image/i, 'image-not-found'],
] as const;

/** Why the image of a waiting container is not there. */
export function imageProblem(
  view: ClusterView,
  { pod, container, status, field }: ContainerInPod,
): RuleResult | undefined {
  const { reason = '', message = '' } = status.state?.waiting ?? {};
  const { image = '' } = container;
  const details = { field: [...field, 'image'], evidence: quote('status', message) };
  if (reason === 'InvalidImageName') return problem('image-name-invalid', { image }, details);
  if (reason === 'ErrImageNeverPull') return problem('image-never-pulled', { image }, details);
  if (!pullReasons.test(reason)) return undefined;

  // During the back-off, older kubelets keep the reason only in an event.
  const event = view
    .eventsOf(pod, 'Failed')
    .find((each) => each.message?.startsWith(`Failed to pull image "${image}"`));
  const explanation = event?.message ?? message;
  const evidence = quote(event ? 'event' : 'status', explanation);
  const withoutImage = explanation.replaceAll(image, '');
  const id = pullFailures.find(([pattern]) => pattern.test(withoutImage))?.[1] ?? 'image-pull-fails';
  const mayLackCredentials = id === 'image-unauthorized' || id === 'image-pull-fails';
  const secretProblem = mayLackCredentials ? pullSecretProblem(view, pod, image) : undefined;
  const unusedSecret = id === 'image-unauthorized' ? unusedSecretProblem(view, pod, image) : undefined;
  return { ...(secretProblem ?? unusedSecret ?? problem(id, { image }, details)), evidence };
}

function pullSecretProblem(view: ClusterView, pod: ContainerInPod['pod'], image: string): RuleResult | undefined {
  const { namespace = '' } = pod.metadata ?? {};
  for (const [index, { name = '' }] of (pod.spec?.imagePullSecrets ?? []).entries()) {
    const field = ['imagePullSecrets', index];
    if (view.isMissing('Secret', namespace, name)) {
      return problem(
        'pull-secret-missing',
        { image, name, namespace },
        { field, ...hintsFor(view, 'Secret', namespace, name) },
      );
    }
    const type = view.find('Secret', namespace, name)?.type;
    if (type !== undefined && !isRegistryCredential(type))
      return problem('pull-secret-wrong-type', { image, name }, { field });
  }
  return undefined;
}

function isRegistryCredential(secretType = ''): boolean {
  return secretType.startsWith('kubernetes.io/docker');
}

/**
 * A pull is denied, the pod has no imagePullSecrets, and its namespace has a registry Secret. Not for Docker Hub, which
 * responds with the same error to a misspelled image name.
 */
function unusedSecretProblem(view: ClusterView, pod: ContainerInPod['pod'], image: string): RuleResult | undefined {
  if (pod.spec?.imagePullSecrets?.length || !/^(?!docker\.io\/)[^/]*[.:][^/]*\//.test(image)) return undefined;
  const secret = view.within('Secret', namespaceOf(pod)).find(({ type }) => isRegistryCredential(type));
  return secret && problem('pull-secret-unused', { image, name: nameOf(secret) }, { field: ['imagePullSecrets'] });
}
