const pods = (count: number): string => (count === 1 ? '1 pod' : `${count} pods`);

/** Each phase has a short name, and a description of its steps. */
export const english = {
  controller: 'controller',
  controllerStep: 'acts on the change',
  strategy: 'strategy',
  strategyStep: 'waits until the strategy allows the next pod',
  idle: 'no progress',
  idleStep: 'the records do not tell why: a controller is stopped or busy, or the rollout is paused',
  paused: 'pause',
  pausedStep: 'the rollout is paused',
  'old-pods': 'old pods',
  'old-podsStep': 'stops the old version first',
  create: 'pod creation',
  createStep: 'creates a pod',
  schedule: 'scheduling',
  scheduleStep: 'chooses a node',
  prepare: 'sandbox',
  prepareStep: 'sets up volumes and network',
  pull: 'pull',
  pullStep: 'pulls an image',
  init: 'init',
  initStep: 'waits for an init container',
  start: 'start',
  startStep: 'starts a container',
  'pull-and-start': 'pull and start',
  'pull-and-startStep': 'sets up the pod, pulls if needed, and starts a container',
  probe: 'probe',
  probeStep: 'waits until probes, hooks and readiness gates pass',
  report: 'readiness',
  reportStep: 'reports the pod ready; it has no probe',
  unrecorded: 'unknown',
  unrecordedStep: 'the records of this time are gone',

  'deployment-controller': 'Deployment controller',
  'replicaset-controller': 'ReplicaSet controller',
  'statefulset-controller': 'StatefulSet controller',
  'daemonset-controller': 'DaemonSet controller',
  scheduler: 'scheduler',
  'node-agent': 'node agent',

  revision: (number: number) => `Revision ${number}`,
  newRevision: 'The next revision',
  complete: (revision: string, duration: string) => `${revision} was rolled out in ${duration}.`,
  progressing: (revision: string, duration: string) => `${revision} has been rolling out for ${duration}.`,
  pausedAfter: (revision: string, duration: string) => `${revision} is paused. It began ${duration} ago.`,
  stuck: (revision: string, duration: string) =>
    `${revision} has exceeded its progress deadline. It began ${duration} ago.`,
  rolledOut: (revision: string) => `${revision} is rolled out.`,
  noSteps: (revision: string) => `${revision} is rolled out. The records of its rollout are gone.`,
  longest: (phase: string, duration: string) => `The longest phase: ${phase}, ${duration}.`,
  noLongest: 'The times are too coarse to tell which phase was longest.',
  earlierPods: (phase: string) => `The strategy waited for earlier pods. Their longest phase: ${phase}.`,
  slowController: 'A controller takes this long only if it is stopped or busy.',
  request: 'requests the change',
  running: (step: string) => `${step}, still running`,
  somePods: (shown: number, count: number) => `The ${shown} slowest of ${count} pods`,

  rollback: 'This rollout returns to an earlier pod template. Pods that still ran with it are not shown.',
  'pods-kept': 'No pod had to be created, because all pods still ran with this template.',
  'pods-uncertain':
    'The records do not tell whether this rollout created all of these pods. Some may come from scaling, replacement or an earlier rollout.',
  'old-pod-unready': (pod: string) =>
    `The StatefulSet replaces no pod while ${pod}, of an earlier revision, is not ready. If that pod cannot become ready, delete it.`,
  'request-unknown': 'The time of the request is not recorded, so the timeline begins later.',
  'events-missing':
    'Some events are missing; they expire after an hour. Without them, steps are merged and times have whole seconds.',
  'events-truncated': 'The namespace has too many events to read them all.',
  'events-unread': (message: string) => `Events could not be read, so steps are merged: ${message}`,
  'later-pods': (count: number) =>
    `Not shown: ${pods(count)} from scaling or replacement after the rollout. Deleted pods leave no record, so the rollout may have lasted longer.`,
  'readiness-changed': (count: number) =>
    `The first readiness of ${pods(count)} is known only roughly, because a restart or a failed probe may have overwritten its time.`,
  'unready-now': (count: number) => `Not ready now: ${pods(count)}. "nestor why" finds the cause.`,
  clockAhead: (node: string, duration: string) =>
    `The clock of ${node} is about ${duration} ahead of the API server's. Its times are corrected.`,
  clockBehind: (node: string, duration: string) =>
    `The clock of ${node} is about ${duration} behind the API server's. Its times are corrected.`,
};
