/** A request in the terms of RBAC. */
export interface Permission {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource?: string;
  /** Absent: in the whole cluster. */
  readonly namespace?: string;
}

export interface StepDefinition {
  /** What the command is for, in English. `{name}` is a parameter of the problem. */
  readonly purpose: string;
  /** Words that spaces separate. A parameter stays within its word, whatever it contains. The user replaces a word in `<>`. */
  readonly command: string;
  /**
   * - `api`: wherever the user has credentials for the cluster.
   * - `server`: as root on any server.
   * - `compose`: in the folder of the cluster's `docker-compose.yml`.
   * - a parameter: as root on the machine that it names.
   */
  readonly runsOn: 'api' | 'server' | 'compose' | `{${string}}`;
  /** What RBAC must allow. Absent: the step is for administrators. */
  readonly needs?: Permission;
  /** The command leads to the cause or to the real step, and does not end the problem by itself. */
  readonly isInspection?: true;
  /** The command deletes data that nothing brings back. */
  readonly deletesData?: true;
}

function inNamespace(verb: string, group: string, resource: string, subresource?: string): Permission {
  return { verb, group, resource, subresource, namespace: '{namespace}' };
}

function volumeAction(action: string): Permission {
  return inNamespace('create', 'servers.nestor.dev', 'volumes', action);
}

/** Every command that a problem can advise. A problem offers a step only if it has all the parameters of that step. */
export const stepDefinitions = {
  // Workloads
  'create-service-account': {
    purpose: 'Create the ServiceAccount',
    command: 'kubectl create serviceaccount {name} -n {namespace}',
    runsOn: 'api',
    needs: inNamespace('create', '', 'serviceaccounts'),
  },
  'start-compose-service': {
    purpose: 'Start the service',
    command: 'nestor compose start {service} --project-name {project} --namespace {namespace}',
    runsOn: 'api',
    needs: inNamespace('patch', 'apps', 'deployments'),
  },
  'resume-rollout': {
    purpose: 'Resume the rollout',
    command: 'kubectl rollout resume deployment/{name} -n {namespace}',
    runsOn: 'api',
    needs: inNamespace('patch', 'apps', 'deployments'),
  },
  'undo-rollout': {
    purpose: 'Go back to the previous revision',
    command: 'kubectl rollout undo deployment/{name} -n {namespace}',
    runsOn: 'api',
    needs: inNamespace('patch', 'apps', 'deployments'),
  },
  'delete-pod': {
    purpose: 'Delete the pod',
    // kubectl can wait forever for a pod that its StatefulSet has created again at once.
    command: 'kubectl delete pod {pod} -n {namespace} --wait=false',
    runsOn: 'api',
    needs: inNamespace('delete', '', 'pods'),
  },
  'force-delete-pod': {
    purpose: 'Only if {node} is off, delete the pod by force',
    command: 'kubectl delete pod {pod} -n {namespace} --force',
    runsOn: 'api',
    needs: inNamespace('delete', '', 'pods'),
  },
  'spread-replicas': {
    purpose: 'Spread the replicas',
    command: 'nestor spread {workload} -n {namespace}',
    runsOn: 'api',
    needs: inNamespace('create', '', 'pods', 'eviction'),
  },
  'spread-all-replicas': {
    purpose: 'Spread the replicas',
    command: 'nestor spread -A',
    runsOn: 'api',
    needs: { verb: 'create', group: '', resource: 'pods', subresource: 'eviction' },
  },
  'describe-limit-ranges': {
    purpose: 'Show the limits of the namespace',
    command: 'kubectl describe limitrange -n {namespace}',
    runsOn: 'api',
    needs: inNamespace('list', '', 'limitranges'),
    isInspection: true,
  },
  'read-container-log': {
    purpose: 'Read its log',
    command: 'kubectl logs {pod} -n {namespace} -c {container}',
    runsOn: 'api',
    needs: inNamespace('get', '', 'pods', 'log'),
    isInspection: true,
  },
  'read-previous-log': {
    purpose: 'Read its log from before the restart',
    command: 'kubectl logs {restartedPod} -n {namespace} -c {container} --previous',
    runsOn: 'api',
    needs: inNamespace('get', '', 'pods', 'log'),
    isInspection: true,
  },
  'list-pod-labels': {
    purpose: 'Show the labels of the pods',
    command: 'kubectl get pods -n {namespace} --show-labels',
    runsOn: 'api',
    needs: inNamespace('list', '', 'pods'),
    isInspection: true,
  },
  'list-storage-classes': {
    purpose: 'List the classes',
    command: 'kubectl get storageclass',
    runsOn: 'api',
    needs: { verb: 'list', group: 'storage.k8s.io', resource: 'storageclasses' },
    isInspection: true,
  },
  'list-ingress-classes': {
    purpose: 'List the classes',
    command: 'kubectl get ingressclass',
    runsOn: 'api',
    needs: { verb: 'list', group: 'networking.k8s.io', resource: 'ingressclasses' },
    isInspection: true,
  },
  'diagnose-cluster': {
    purpose: 'Look for causes in the whole cluster',
    command: 'nestor why --all-namespaces',
    runsOn: 'api',
    isInspection: true,
  },

  // Nodes
  'list-node-labels': {
    purpose: 'Show the labels of the nodes',
    command: 'kubectl get nodes --show-labels',
    runsOn: 'api',
    needs: { verb: 'list', group: '', resource: 'nodes' },
    isInspection: true,
  },
  'uncordon-node': {
    purpose: 'Let {cordonedNode} take pods again',
    command: 'kubectl uncordon {cordonedNode}',
    runsOn: 'api',
    needs: { verb: 'patch', group: '', resource: 'nodes' },
  },
  'delete-node': {
    purpose: 'If {lostNode} is gone for good, delete its Node',
    command: 'kubectl delete node {lostNode}',
    runsOn: 'api',
    needs: { verb: 'delete', group: '', resource: 'nodes' },
  },

  // Components
  'restart-service': {
    purpose: 'Start the service again',
    command: 'docker compose restart {service}',
    runsOn: 'compose',
  },
  'restart-dependency': {
    purpose: 'If that does not help, also restart {dependency}, which it needs',
    command: 'docker compose restart {dependency} {service}',
    runsOn: 'compose',
  },
  'read-process-log': {
    purpose: 'Read its log',
    command: 'tail -n 50 {logFile}',
    runsOn: '{machine}',
    isInspection: true,
  },
  'read-supervisor-log': {
    purpose: "Read the server's log",
    command: 'journalctl -u nestor-server -n 50',
    runsOn: '{machine}',
    isInspection: true,
  },
  'show-store-status': {
    purpose: 'Show the members of the store',
    command: 'nestor store status',
    runsOn: 'server',
    isInspection: true,
  },

  // Servers
  'restart-server': {
    purpose: 'Start the server again',
    command: 'systemctl restart nestor-server',
    runsOn: '{machine}',
  },
  'repair-server': {
    purpose: 'Bring the server back into the cluster',
    command: 'nestor server repair',
    runsOn: '{repairedServer}',
  },
  'repair-server-from': {
    purpose: 'Give up its changes of objects, and rejoin',
    command: 'nestor server repair --from {sourceAddress}',
    runsOn: '{machine}',
  },
  'remove-server': {
    purpose: 'If {lostServer} is lost for good, remove it from the cluster',
    command: 'nestor server remove {lostServer}',
    runsOn: 'server',
  },
  'recover-cluster': {
    purpose:
      'If the other servers are lost for good, go on with {survivor} alone, without the changes and volumes that it lacks',
    command: 'nestor server recover',
    runsOn: '{survivor}',
  },
  'recover-from-backup': {
    purpose: 'If no store is intact, go back to the objects of a backup',
    command: 'nestor server recover --from-backup {storeBackup}',
    runsOn: '{backupHolder}',
  },
  'print-join-command': {
    purpose: 'Print the command that joins an empty machine',
    command: 'nestor server token',
    runsOn: 'server',
    isInspection: true,
  },
  'upgrade-cluster': {
    purpose: 'Restart the machines with the installed version',
    command: 'nestor upgrade',
    runsOn: 'server',
  },

  // Settings
  'raise-store-quota': {
    purpose: 'Double the quota',
    command: 'nestor server config set components.store.STORE_QUOTA_BYTES={newQuota}',
    runsOn: 'server',
  },
  'set-on-all-servers': {
    purpose: 'Set it on all servers',
    command: 'nestor server config set {changeableKey}=<value>',
    runsOn: 'server',
  },
  'undo-settings': {
    purpose: 'Go back to the earlier settings',
    command: 'nestor server config undo',
    runsOn: 'server',
  },
  'turn-on-firewall': {
    purpose: 'Let Nestor keep the firewall loaded',
    command: 'nestor server config set firewall=true',
    runsOn: 'server',
  },
  'enlarge-pools': {
    purpose: 'Enlarge the pools',
    command: 'nestor server config set replicatedVolumes=<size>',
    runsOn: 'server',
  },

  // Backups
  'take-backup': {
    purpose: 'Take a backup',
    command: 'nestor server backup',
    runsOn: 'api',
    needs: { verb: 'create', group: 'servers.nestor.dev', resource: 'backups' },
  },
  'unlock-backups': {
    purpose: 'Remove the locks, and take a backup',
    command: 'nestor server backup create --unlock',
    runsOn: 'server',
  },
  'start-new-repository': {
    purpose: 'Continue in a new repository',
    command: 'nestor server config set backupLocation={newLocation}',
    runsOn: 'server',
  },
  'take-store-backup': {
    purpose: 'Back up the store',
    command: 'nestor server backup store',
    runsOn: '{machine}',
  },
  'schedule-backups': {
    purpose: 'Schedule a backup for each night',
    command: 'nestor server config set backupLocation=<location>',
    runsOn: 'server',
  },
  'repeat-restore': {
    purpose: 'Complete the restore',
    command: 'nestor server restore {backup}',
    runsOn: '{machine}',
  },
  'take-over-machines': {
    purpose: 'If they will not join, move their volumes and pods to {holder}',
    command: 'nestor server take-over',
    runsOn: '{holder}',
  },
  'restore-claim': {
    purpose: 'If all copies are lost, restore the claim from a backup',
    command: 'nestor server backup restore {backup} --claim {restoredClaim} --overwrite',
    runsOn: 'api',
    needs: { verb: 'create', group: 'servers.nestor.dev', resource: 'backups', subresource: 'restore' },
  },
  'fill-node-volumes': {
    purpose: 'Fill the missing volumes of {machine} from a backup that has them',
    command: 'nestor server backup restore {backup} --node {machine}',
    runsOn: 'api',
    needs: { verb: 'create', group: 'servers.nestor.dev', resource: 'backups', subresource: 'restore' },
  },
  'restore-node-volumes': {
    purpose: 'Restore the volumes onto {targetNode} from a backup',
    command: 'nestor server backup restore {backup} --node {machine} --to-node {targetNode} --overwrite',
    runsOn: 'api',
    needs: { verb: 'create', group: 'servers.nestor.dev', resource: 'backups', subresource: 'restore' },
  },

  // Volumes. `target` is the claim, or the volume if it has no claim.
  'list-volumes': {
    purpose: 'Show the copies of all volumes',
    command: 'nestor volume list',
    runsOn: 'api',
    needs: inNamespace('list', 'servers.nestor.dev', 'volumes'),
    isInspection: true,
  },
  'grow-claim': {
    purpose: 'Expand the claim to {newSize}',
    command: 'kubectl patch pvc {claim} -n {namespace} -p {patch}',
    runsOn: 'api',
    needs: inNamespace('patch', '', 'persistentvolumeclaims'),
  },
  'promote-standby': {
    purpose: 'Go on with the copy on {standby}, without the later writes',
    command: 'nestor volume promote {target}',
    runsOn: 'api',
    needs: volumeAction('promote'),
  },
  'roll-back-volume': {
    purpose: 'Go back to the snapshot, without the later writes',
    command: 'nestor volume rollback {target} {snapshot}',
    runsOn: 'api',
    needs: volumeAction('rollback'),
  },
  'copy-snapshot': {
    purpose: 'Look at the snapshot in a new claim',
    command: 'nestor volume restore {target} {snapshot} --as {copyName}',
    runsOn: 'api',
    needs: volumeAction('restore'),
    isInspection: true,
  },
  'accept-loss': {
    purpose: 'Accept the loss of those writes',
    command: 'nestor volume accept-loss {target}',
    runsOn: 'api',
    needs: volumeAction('accept-loss'),
  },
  'delete-snapshot': {
    purpose: 'Give up the writes in the snapshot',
    command: 'nestor volume delete-snapshot {target} {snapshot}',
    runsOn: 'api',
    needs: volumeAction('delete-snapshot'),
    deletesData: true,
  },
  'adopt-volume': {
    purpose: 'Give the data to the claim',
    command: 'nestor volume adopt {adoptedVolume}',
    runsOn: 'api',
  },
  'adopt-volume-as': {
    purpose: 'Keep the data under a new claim',
    command: 'nestor volume adopt {volume} --as {newClaim}',
    runsOn: 'api',
  },
  'discard-volume': {
    purpose: 'If nobody needs the data, delete it',
    command: 'nestor volume discard {discardedVolume}',
    runsOn: 'api',
    deletesData: true,
  },
} as const satisfies Record<string, StepDefinition>;

/** Scripts may rely on these names. */
export type StepId = keyof typeof stepDefinitions;
