/**
 * On a pod: `user[:group]` with names that the image resolves, which a security context cannot express. It applies to containers that
 * have none of `runAsUser`, `runAsGroup` and `runAsNonRoot`, so it cannot undo what admission has checked.
 */
export const userAnnotation = 'nestor.dev/user';

/** Starts the first word of an exec command that is to run as another user. Other nodes fail, instead of using the wrong user. */
export const execUserPrefix = `${userAnnotation}=`;
