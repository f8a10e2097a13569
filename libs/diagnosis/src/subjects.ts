import { type ObjectRef, type Problem } from './problem';

// Subjects of problems. Those without an `apiVersion` are no objects of the API.

/** A server or a worker. */
export function machineRef(name: string): ObjectRef {
  return { apiVersion: 'v1', kind: 'Node', name };
}

/** @param claim `namespace/name` */
export function claimRef(claim: string): ObjectRef {
  const [namespace = '', name = ''] = claim.split('/');
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name };
}

/**
 * Data that a claim had. It is in no namespace, because a namespace of that name may belong to another team by now.
 * @param claim `namespace/name`
 */
export function claimDataRef(claim: string): ObjectRef {
  return { apiVersion: '', kind: 'ClaimData', name: claim };
}

/** A controller, a gateway, a broker, the store or one of its members. */
export function componentRef(name: string): ObjectRef {
  return { apiVersion: '', kind: 'Component', name };
}

/** Something that all servers share. */
export function clusterRef(name: 'alerts' | 'backups' | 'settings' | 'version' | 'workloads'): ObjectRef {
  return { apiVersion: '', kind: 'Cluster', name };
}

/** Whether a part of the control plane does not work at all. That may explain any problem in any namespace. */
export function isOutage({ object, severity }: Problem): boolean {
  return object.kind === 'Component' && severity === 'critical';
}
