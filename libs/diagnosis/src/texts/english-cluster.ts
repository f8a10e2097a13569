/**
 * The problems of the cluster itself, with their English texts and their steps: components, servers, backups and volumes. `{name}` is a
 * parameter. No text contains a command, because commands are steps.
 */
export const englishClusterProblems = {
  // Components, in every way to run a cluster
  'api-unavailable': {
    summary: 'The API does not respond, so the state of nodes, volumes and workloads is unknown.',
    nextStep: 'Check the gateway.',
    steps: ['read-process-log'],
  },
  'component-down': {
    summary:
      'The component is down or hangs. The objects that it manages do not change, and their status may be outdated.',
    nextStep: 'Start it again, and read its log if it does not stay up.',
    steps: ['restart-service', 'read-process-log'],
  },
  'optional-service-down': {
    summary: 'The service is down or hangs. Workloads are not affected, but the dashboard or log search does not work.',
    nextStep: 'Start it again, and read its log if it does not stay up.',
    steps: ['restart-service', 'restart-dependency'],
  },
  'component-failing': {
    summary: 'A component of the cluster reports a failure.',
    nextStep: "Correct what the error names. The cluster's log has the details.",
  },
  'component-writes-refused': {
    summary: 'The API refuses a write of a component, which keeps trying.',
    nextStep: 'Correct or remove the webhook, policy or quota that refuses it.',
  },
  'gateway-down': {
    summary: 'The gateway does not respond. {responding} of {total} gateways do.',
    nextStep: 'Start it again, and read its log if it does not stay up.',
    steps: ['restart-service'],
  },
  'broker-down': {
    summary: 'The NATS broker does not respond. {responding} of {total} brokers do, and the cluster needs one.',
    nextStep: 'Start it again, and read its log if it does not stay up.',
    steps: ['restart-service'],
  },
  'local-store-member-down': {
    summary:
      'The member of the store does not respond. {responding} of {total} members do, and the API needs a majority.',
    nextStep:
      'A member that has exited starts again by itself. If it hangs, stop the cluster and start it again; pods keep running. If its log, {logFile}, says that another process uses the store, kill that process.',
  },
  'store-member-down': {
    summary:
      'The member of the store does not respond. {responding} of {total} members do, and the API needs a majority.',
    nextStep: 'Start it again, and read its log if it does not stay up.',
    steps: ['restart-service'],
  },

  // The store
  'store-majority-lost': {
    summary: 'The store has lost its majority, so the API is unavailable: {responding} of {total} members respond.',
    nextStep: 'If servers are down, bring them back if you can.',
    steps: ['restart-server', 'recover-cluster', 'recover-from-backup'],
  },
  'store-no-leader': {
    summary: 'The store has no leader, so the API is unavailable: {responding} of {total} members respond.',
    nextStep: 'Check that the members run, and reach each other.',
    steps: ['show-store-status', 'read-process-log'],
  },
  'store-full': {
    summary: 'The store has reached its quota, and refuses writes.',
    nextStep:
      'Raise its setting STORE_QUOTA_BYTES. The store is kept in memory too, so it then needs more of that. Deleting objects also ends the problem, once their history is compacted.',
    steps: ['raise-store-quota'],
  },
  'store-nearly-full': {
    summary: 'The store has {size}, and will refuse writes at its quota of {quota}.',
    nextStep: 'Delete objects that you no longer need, or raise the quota.',
    steps: ['raise-store-quota'],
  },
  'store-damaged': {
    summary: "The server's copy of the store is damaged.",
    nextStep: 'Check its disk, and replace the copy. The damaged files are kept.',
    steps: ['repair-server', 'recover-from-backup'],
  },
  'store-member-failing': {
    summary: "The server's member of the store reports an error.",
    nextStep: 'Free space if its disk is full.',
    steps: ['read-process-log'],
  },
  'store-members-unknown': {
    summary: 'The members of the store cannot be listed.',
    nextStep: 'Check each member.',
    steps: ['show-store-status'],
  },

  // Servers and workers
  'server-unreachable': {
    summary: 'The server does not respond, so its state is unknown.',
    nextStep:
      'If its machine is off or has no network, correct that. Otherwise start the server again. If its address has changed, see "A server has a new address" in the runbooks.',
    steps: ['restart-server', 'remove-server'],
  },
  'server-restarting': {
    summary: 'The server does not respond, while an upgrade or a change of settings restarts the servers.',
    nextStep: 'Wait. That command fails if the server does not come back.',
    isExpected: true,
  },
  'process-starting': {
    summary: 'The process {process} is starting.',
    nextStep: 'Wait. It counts as failing if it is not ready within two minutes.',
    isExpected: true,
  },
  'process-not-ready': {
    summary: 'The process {process} is not ready.',
    nextStep:
      'The server starts it again if it has exited or hangs. If that does not help, correct what its log names.',
    steps: ['read-process-log'],
  },
  'service-not-starting': {
    summary: 'The service {process} does not start.',
    nextStep: 'Correct what the error names, and restart the server.',
    steps: ['read-supervisor-log'],
  },
  'server-stood-down': {
    summary: 'The server has stood down, because the cluster was recovered on {recoveredOn} at {time}.',
    nextStep: 'It can rejoin with its volumes.',
    steps: ['repair-server'],
  },
  'server-not-rejoined': {
    summary: 'The former server has not rejoined since the recovery.',
    nextStep: 'If its machine is off, switch it on. It can rejoin with its volumes.',
    steps: ['repair-server', 'delete-node'],
  },
  'server-removed': {
    summary: 'The server was removed from the cluster, and has stopped its processes.',
    nextStep: 'Let it rejoin, or take the machine out of use.',
    steps: ['repair-server'],
  },
  'server-diverged': {
    summary: 'The server was recovered separately, so there are two clusters.',
    nextStep: 'Decide whose changes of objects count. The volumes of both are kept.',
    steps: ['repair-server-from'],
  },
  'server-too-old': {
    summary: 'The former server still runs, because its version is too old to stand down after a recovery.',
    nextStep: 'Install this version on it. It then stands down, and can rejoin.',
  },
  'server-not-voting': {
    summary: "The server's member of the store does not vote yet.",
    nextStep: 'Wait while it copies the store. That needs a majority of the other servers.',
  },
  'join-unfinished': {
    summary: 'The machine has not completed its join.',
    nextStep: 'Wait, or repeat the join there. A machine that stays silent is removed after a minute.',
  },
  'restore-interrupted': {
    summary: 'The restore of {backup} is still running, or was interrupted.',
    nextStep: 'If its command has ended, repeat it. It does not read the backup again.',
    steps: ['repeat-restore'],
  },
  'restore-unfinished': {
    summary: 'The restore is unfinished: the cluster waits for {machines}, and so do the pods with volumes there.',
    nextStep: 'Join empty machines under these names, or go on without them.',
    steps: ['take-over-machines'],
  },
  'take-over-interrupted': {
    summary: 'The take-over from {machines} is still running, or was interrupted.',
    nextStep: 'If its command has ended, repeat it. Do not join machines under these names before it has finished.',
    steps: ['take-over-machines'],
  },
  'machine-awaited': {
    summary: 'The machine was a server before the restore, and no machine has taken its place.',
    nextStep: 'Join an empty machine with --node-name {machine}, which gives it the restored volumes of that name.',
    steps: ['print-join-command'],
  },
  'worker-unreachable': {
    summary: 'The worker does not respond at {address}, so logs and exec fail.',
    nextStep: 'Check that it runs, and that its port 10250 is open or it has joined with --behind-nat.',
  },
  'clock-differs': {
    summary: "The server's clock is {seconds} s off, compared with the clock of {reference}.",
    nextStep: 'Turn on the synchronization of time (NTP) on all servers.',
  },
  'versions-differ': {
    summary: 'The machines run different versions: {versions}.',
    nextStep: 'Install the newest of these versions on all machines first.',
    steps: ['upgrade-cluster'],
  },
  'server-certificate-expiring': {
    summary: 'The certificate {certificate} expires at {time}, and has not been renewed.',
    nextStep: 'Correct what keeps the server from renewing it.',
    steps: ['read-supervisor-log'],
  },
  'server-certificates-not-renewed': {
    summary: 'The server cannot renew its certificates.',
    nextStep: 'Correct what the error names. The server tries again each hour.',
    steps: ['read-supervisor-log'],
  },
  'firewall-not-loaded': {
    summary: 'The firewall is gone, or cannot be updated.',
    nextStep: 'The server tries to load it every few seconds. If that keeps failing, correct what the error names.',
    steps: ['read-supervisor-log'],
  },
  'manual-firewall-gone': {
    summary: 'The firewall that was loaded by hand is gone.',
    nextStep: 'Load it again, or set firewall to false to do without.',
    steps: ['turn-on-firewall'],
  },
  'virtual-address-failing': {
    summary: 'The server cannot hold the virtual address {address}.',
    nextStep: 'Correct what the error names. Another server can hold the address meanwhile.',
    steps: ['read-supervisor-log'],
  },
  'dashboard-domain-failing': {
    summary: "The route of the dashboard's domain cannot be updated.",
    nextStep: 'Correct what the error names, or choose another dashboardDomain.',
  },
  'uploaded-image-missing': {
    summary: 'The server lacks its copy of an uploaded image.',
    nextStep: 'Start the server that has the image, free disk space, or upload the image again.',
  },
  'task-failing': {
    summary: "The server's periodic task {task} keeps failing.",
    nextStep: 'Correct what the error names. The server tries again by itself.',
    steps: ['read-supervisor-log'],
  },
  'check-failed': {
    summary: 'The state of {part} is unknown, because its check has failed.',
    nextStep: 'Correct what the error names.',
    steps: ['read-supervisor-log'],
  },
  'older-server-reports': {
    summary: 'The server runs an older version, and reports a problem as text.',
    nextStep: 'Do what its message says.',
    steps: ['read-supervisor-log'],
  },
  'workloads-unchecked': {
    summary: 'The state of the workloads is unknown, because their diagnosis has failed.',
    nextStep: 'Correct what the error names.',
    steps: ['diagnose-cluster'],
  },
  'workloads-share-machines': {
    summary: 'All replicas share one machine: {workloads}.',
    nextStep: 'A failure of that machine stops them all.',
    steps: ['spread-all-replicas'],
  },

  // Settings and alerts
  'settings-invalid': {
    summary: "The server's cluster.yaml is invalid, so the server would not start again.",
    nextStep: 'Correct the file on that machine.',
  },
  'settings-need-restart': {
    summary: 'Changes in cluster.yaml need a restart: {keys}.',
    nextStep: 'Restart one server at a time. Pods keep running.',
    steps: ['restart-server'],
  },
  'rolling-restart-running': {
    summary: 'A command on {machine} is upgrading the cluster or changing its settings, one machine at a time.',
    nextStep: 'Wait until it has finished.',
    isExpected: true,
  },
  'settings-change-unfinished': {
    summary: 'A change of settings has not finished on {machines}.',
    nextStep: 'If the command that began it has ended, repeat it, or undo the change.',
    steps: ['undo-settings'],
  },
  'settings-differ': {
    summary: '{key} in cluster.yaml differs between the servers: {groups}.',
    nextStep: 'Give it the same value on each server. A server whose file you edit needs a restart.',
    steps: ['set-on-all-servers'],
  },
  'alerts-not-delivered': {
    summary: '{machine} cannot send to the URL in {key}.',
    nextStep: 'Start the receiver, or set another URL.',
  },

  // Backups
  'backup-failed': {
    summary: 'The backup of {time} on {machine} has failed.',
    nextStep: 'If the error names a cause, correct it. A scheduled backup is tried again within an hour.',
    steps: ['take-backup'],
  },
  'backup-repository-locked': {
    summary: 'The backup of {time} on {machine} has failed, because the restic repository is locked.',
    nextStep:
      'The lock of a machine that has failed expires after 30 minutes. If no other restic uses the repository, you can remove it now.',
    steps: ['unlock-backups'],
  },
  'backup-repository-damaged': {
    summary:
      'The restic repository has damaged or missing data. Backups that need this data cannot be restored in full.',
    nextStep:
      'Continue in a new repository, and take a backup. That copies the earlier backups, and repairs them with the data that the volumes still have. Nestor deletes nothing in the old repository.',
    steps: ['start-new-repository'],
  },
  'backup-incomplete': {
    summary: 'The last backup, of {time}, is incomplete.',
    nextStep: 'Correct what its error names, unless you have done so already, and take a backup.',
    steps: ['take-backup'],
  },
  'backup-on-own-disk': {
    summary: 'The last backup is on the same disk as the data of {machine}, and would be lost with it.',
    nextStep: 'Set backupLocation to a bucket, an SFTP server or a network disk, and take a backup.',
  },
  'backup-overdue': {
    summary: 'The backup that was due at {time} has not been taken.',
    nextStep: 'Check that the servers were running, and that no upgrade hangs.',
    steps: ['take-backup'],
  },
  'volumes-not-backed-up': {
    summary: '{count} of {total} volumes are in no backup, and no backups are scheduled.',
    nextStep: 'Schedule backups. If you back up in another way, set backupSchedule to off.',
    steps: ['schedule-backups'],
  },
  'store-backup-failed': {
    summary: "The backup of the store to this server's disk has failed.",
    nextStep: 'Correct what the error names.',
    steps: ['take-store-backup'],
  },
  'restored-volumes-not-received': {
    summary: 'The server cannot receive its restored volumes from {holder}.',
    nextStep: 'Correct what the error names. The server tries again by itself.',
  },

  // Volumes
  'volume-being-compared': {
    summary: "The volume's object is from before the recovery, and is being compared with the disks.",
    nextStep: 'Wait a few seconds.',
  },
  'volume-primary-lost': {
    summary: 'The volume is unavailable on {primary}. The copy on {standby} has the writes until {time}.',
    nextStep: 'Bring {primary} back with its disk, which loses nothing.',
    steps: ['promote-standby'],
  },
  'volume-only-snapshot-left': {
    summary: 'The volume is unavailable on {primary}, and {holder} has only a snapshot of {time}.',
    nextStep: 'Bring {primary} back with its disk, which loses nothing.',
    steps: ['roll-back-volume'],
  },
  'volume-no-copy-available': {
    summary: 'No ready machine has a copy of the volume.',
    nextStep: 'Bring back a machine that has one: {machines}.',
    steps: ['list-volumes', 'restore-claim', 'discard-volume'],
  },
  'volume-primary-failing': {
    summary: '{primary} reports an error for the volume.',
    nextStep:
      "Expand the claim if its quota is exceeded. Otherwise check the pool's free space and the kernel's log on {primary}.",
  },
  'volume-seeding-failing': {
    summary: '{primary} cannot copy the initial data into the volume.',
    nextStep:
      "Expand the claim if the data does not fit. If the volume's source is gone, its data can only come from a backup.",
    steps: ['list-volumes', 'restore-claim', 'discard-volume'],
  },
  'volume-full': {
    summary: 'The volume is full.',
    nextStep: "Delete files, or expand the claim. In a Compose project, raise the volume's x-nestor.size.",
    steps: ['grow-claim'],
  },
  'volume-writes-lost': {
    summary: 'The volume has failed over, and lacks any writes that {machine} took after {time}.',
    nextStep: 'Bring {machine} back with its disk, which keeps those writes in a snapshot.',
    steps: ['accept-loss'],
  },
  'volume-writes-kept': {
    summary:
      '{holder} has writes that the volume lacks, from before the volume moved to another server. It has kept them in a snapshot of {time}. Number of such snapshots: {count}.',
    nextStep: 'Decide whether you need those writes.',
    steps: ['copy-snapshot', 'roll-back-volume', 'delete-snapshot'],
  },
  'volume-first-copy-running': {
    summary: 'The volume has no standby until {machines} has received its first copy.',
    nextStep: 'Wait. The copy takes longer the more data the volume has.',
    isExpected: true,
  },
  'volume-standby-behind': {
    summary: 'The volume lacks a current standby, because no copy on {machines} is up to date.',
    nextStep:
      'Wait while it catches up, or check that machine. After a minute of failure, another server with room gets a copy.',
  },
  'volume-no-room-for-standby': {
    summary: 'The volume lacks a standby, because no other server has room for it in its pool.',
    nextStep: 'Delete volumes that you no longer need, or enlarge the pools.',
    steps: ['enlarge-pools'],
  },
  'volume-needs-more-servers': {
    summary:
      "The volume's class asks for {copies} copies, each on a server of its own. Servers that can hold one: {servers}.",
    nextStep: 'Join another server, or bring one back. It gets a copy by itself.',
    steps: ['print-join-command'],
  },
  'volume-adoption-unfinished': {
    summary: 'A command has begun to give the claim other data, and has not finished.',
    nextStep: 'Wait if that command still runs. Otherwise complete it.',
    steps: ['adopt-volume'],
  },
  'volume-without-claim': {
    summary: 'There is data of this claim on {machines}, but the cluster has no volume for it.',
    nextStep: 'The store has gone back in time, or the claim was deleted. Decide what becomes of the data.',
    steps: ['adopt-volume', 'adopt-volume-as', 'discard-volume'],
  },
  'volume-of-unknown-claim': {
    summary: 'The machine has the data of a volume whose claim is not recorded.',
    nextStep: 'Decide what becomes of the data.',
    steps: ['adopt-volume-as', 'discard-volume'],
  },
  'volumes-stranded': {
    summary: 'The machine is not in the cluster, but has the volumes of {claims}.',
    nextStep:
      'Their pods wait. If the machine still has their data, join it again under this name. Otherwise restore the volumes from the last complete backup.',
    steps: ['restore-node-volumes'],
  },
  'local-volume-missing': {
    summary: "The claim's local volume is no longer on {machine}, so its pods cannot start.",
    nextStep:
      "If the machine was reinstalled or has left the cluster, the data is gone from it. Otherwise check that the volume's disk is mounted. After a restore from a backup that has the volume, the pods start by themselves. If no backup has it, delete the claim. To keep the claim with an empty volume instead, start its pod, and create the directory that the pod's FailedMount event names.",
    steps: ['fill-node-volumes'],
  },
  'volume-object-malformed': {
    summary: 'The {kind} is malformed, and Nestor ignores it.',
    nextStep: 'Edit the object, and correct the field that the error names.',
  },
  'pool-failing': {
    summary: "The server's pool of replicated volumes reports an error.",
    nextStep:
      "Check the free space of {path} and the kernel's log there. The setting replicatedVolumes enlarges the pools.",
  },
  'pool-file-at-risk': {
    summary: "A full disk would make the server's pool read-only.",
    nextStep: 'Replace the pool\'s file, as "The pool\'s file" in the reference of replicated volumes describes.',
  },
  'pool-has-unknown-data': {
    summary: "The server's pool has subvolumes that it has no record of.",
    nextStep:
      'Upgrade the server if it has an older version. Otherwise move them out of {path}, which keeps their files.',
  },

  // Certificates of domains
  'domain-certificate-foreign': {
    summary: 'The certificate is valid until {time}, and Nestor does not manage it.',
    nextStep: 'Renew it at its issuer.',
  },
  'domain-certificate-failing': {
    summary: 'The certificate is valid until {time}, and its renewal fails.',
    nextStep: 'Correct what the error names. The ingress tries again by itself.',
  },
  'domain-certificate-overdue': {
    summary: 'The certificate is valid until {time}, and nothing has tried to renew it.',
    nextStep:
      'Check that the ingress runs with acmeEmail. If ACME is off for good, delete the AcmeCertificate objects.',
    steps: ['read-process-log'],
  },
  'port-not-marked': {
    summary:
      'The service {service} is open to everybody at {ports}, although its Compose file does not mark that as public.',
    nextStep:
      'Set x-nestor.public of the service to true to keep it open, or to false to close it, and deploy the project. For network_mode: host, set true or remove that key.',
  },
} as const;
