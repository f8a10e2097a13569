// Annotations with which a pod asks Nestor's node agent for behaviour of Docker. Each affects only pods of its own namespace.

/** A name. The pod gets the address of an ended pod with the same namespace and value on its node, if that address is still free. */
export const addressKeyAnnotation = 'nestor.dev/address-key';
/** `no`, `on-failure` or `always`. Restarts are as prompt as Docker's, and the pod stays when its container is not restarted. */
export const restartAnnotation = 'nestor.dev/restart';
/** `SIGHUP CONTAINER,… NONCE`. Each change that the agent sees sends the signal to the main processes of these containers. */
export const signalAnnotation = 'nestor.dev/signal';
/** Seconds that replace `terminationGracePeriodSeconds`, which is immutable, once `activeDeadlineSeconds` have passed. */
export const deadlineGraceAnnotation = 'nestor.dev/deadline-grace-seconds';
/** The name of a container. It starts when a client has attached to it, so that the client gets all of its output. */
export const startOnAttachAnnotation = 'nestor.dev/start-on-attach';
/**
 * The key of another annotation. When this pod is deleted, the files that its containers have written pass to the next pod on its node
 * that has the same namespace, the same value of that annotation, and the same names of containers and images.
 */
export const leaveFilesAnnotation = 'nestor.dev/leave-files-to';

/** Whether `restartAnnotation` forbids the restart of a container with this exit code. */
export function staysExited(annotations: Readonly<Record<string, string>> | undefined, exitCode: number): boolean {
  const policy = annotations?.[restartAnnotation];
  return policy === 'no' || (policy === 'on-failure' && exitCode === 0);
}

/** With `restartPolicy: Never`: a node that has lost the pod's containers, as after a restore, fails the pod and does not run it again. */
export const runOnceAnnotation = 'nestor.dev/run-once';

/**
 * A condition that the node agent sets while `nestor stop` stops the pod's containers. The rest of the status is from before that.
 * The message has the names of the containers that had exited for good, with spaces between them.
 */
export const suspendingCondition = 'nestor.dev/Suspending';
