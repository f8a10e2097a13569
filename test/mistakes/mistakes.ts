import { type SourceEdit } from '../standalone/control-plane/world/modules';

export interface Mistake extends SourceEdit {
  readonly capability: string;
  /** The suite of the gate that must find the mistake. */
  readonly suite: string;
  /** A fragment of the name of the test that must fail. */
  readonly test: string;
  /** Must match the message of the failure. If a cluster does not start, all tests of its suite fail, but they have found nothing. */
  readonly symptom: RegExp;
  /** Whether the test passes without the earlier tests of its suite. If so, only this test runs. */
  readonly runsAlone: boolean;
}

/** If the source has changed, plant the same mistake in its new form. If a test has moved, name its new suite. */
export const mistakes: Readonly<Record<string, Mistake>> = {
  // The store ignores a watcher's request for the previous values of keys.
  'watch-without-previous': {
    capability: 'store and etcd API',
    file: 'apps/store/src/watch/watch-session.ts',
    right: 'prevKv: create.prevKv,',
    wrong: '',
    suite: 'test/processes/store/etcdctl.spec.ts',
    test: 'a watch',
    symptom: /toEqual/,
    runsAlone: true,
  },
  // After a reconnect, subscribers do not learn that they may have missed events.
  'gap-not-reported': {
    capability: 'bus',
    file: 'libs/bus/src/nats-bus.ts',
    right: 'for (const resume of this.queues.values()) resume();',
    wrong: '',
    suite: 'test/processes/bus/nats-bus.spec.ts',
    test: 'reports a gap and works again after a restart of the broker',
    symptom: /no gap reported/,
    runsAlone: true,
  },
  // The gateway publishes the wrong CA for its front proxy certificate, so extension API servers refuse it.
  'wrong-front-proxy-ca': {
    capability: 'API server',
    file: 'apps/gateway/src/lifecycle/bootstrap/extension-authentication.ts',
    right: '= frontProxy.caPem;',
    wrong: '= tls.clientCaPem;',
    suite: 'test/e2e/aggregation.spec.ts',
    test: 'becomes available',
    symptom: /timed out waiting for the condition/,
    runsAlone: true,
  },
  // The disruption controller runs only if it is disabled, so disruption budgets get no status.
  'optional-controllers-off': {
    capability: 'controllers',
    file: 'apps/resource-controller/src/resource-controller.module.ts',
    right: 'disabled.includes(name) ? [] : reconcilers',
    wrong: 'disabled.includes(name) ? reconcilers : []',
    suite: 'test/e2e/fake-cluster.spec.ts',
    test: 'drains a node if a disruption budget allows it',
    symptom: /toBe\(/,
    runsAlone: false,
  },
  // A command of `kubectl exec` does not get the OOM score of its container.
  'exec-without-oom-score': {
    capability: 'native runtime',
    file: 'libs/runtime/src/native/exec.ts',
    right: 'String(main.oomScoreAdj ?? 0)',
    wrong: "'0'",
    suite: 'test/engine/runtime/native.spec.ts',
    test: 'gives a command the OOM score of its container',
    symptom: /toBe\(/,
    runsAlone: true,
  },
  // Containers on Docker lack their supplemental groups, and with them the pod's fsGroup.
  'groups-not-passed': {
    capability: 'Docker runtime',
    file: 'libs/runtime/src/docker/create-options.ts',
    right: 'GroupAdd: security.supplementalGroups.map(String),',
    wrong: '',
    suite: 'test/engine/runtime/docker.spec.ts',
    test: 'applies user, groups, read-only root and mounts',
    symptom: /toEqual/,
    runsAlone: true,
  },
  // On a kernel without br_netfilter, network policies do not apply between the pods of one node.
  'bridge-not-filtered': {
    capability: 'network',
    file: 'libs/host-network/src/network-policy/policy-enforcer.ts',
    right: 'partsOf(this.config, filtersBridges)',
    wrong: 'partsOf(this.config, true)',
    suite: 'test/engine/network/network-policies.spec.ts',
    test: 'isolates the pods of one bridge without br_netfilter',
    symptom: /toBe\(/,
    runsAlone: true,
  },
  // The ingress may not read Secrets, so it serves its self-signed certificate for every host.
  'ingress-without-secrets': {
    capability: 'ingress',
    file: 'apps/ingress/component.ts',
    right: "rule('get', 'core', 'configmaps secrets')",
    wrong: "rule('get', 'core', 'configmaps')",
    suite: 'test/e2e/ingress.spec.ts',
    test: 'serves an Ingress, and uses a new certificate without a restart',
    symptom: /toEqual|toContain/,
    runsAlone: true,
  },
  // The federation may not write the status of a Deployment, so its rollout never ends.
  'federation-without-status': {
    capability: 'federation',
    file: 'apps/federation/component.ts',
    right: "'daemonsets/status deployments/status ",
    wrong: "'daemonsets/status deployment/status ",
    suite: 'test/e2e/federation.spec.ts',
    test: 'divides a Deployment by weight, overrides it, and adds up its status',
    symptom: /rollout status|toEqual/,
    runsAlone: true,
  },
  // A gateway accepts an image although no other server could store a copy.
  'upload-without-copy': {
    capability: 'uploads',
    file: 'apps/gateway/src/extensions/uploads/copies.ts',
    right: 'await Promise.any(peers',
    wrong: 'await Promise.allSettled(peers',
    suite: 'test/e2e/uploads/uploads.spec.ts',
    test: 'names the cause of a refusal, and keeps the old version',
    symptom: /resolved instead of rejected/,
    runsAlone: true,
  },
  // A service starts although the migration that it depends on has failed.
  'dependency-not-awaited': {
    capability: 'Compose',
    file: 'libs/compose/engine/src/control/start-order.ts',
    right: "service_completed_successfully: ({ phase }) => phase === 'completed'",
    wrong: 'service_completed_successfully: ({ hasStarted }) => hasStarted',
    suite: 'test/engine/compose/commands.spec.ts',
    test: 'shows the cause of a failure, and does not start what depends on it',
    symptom: /rejects\.toThrow/,
    runsAlone: true,
  },
  // `nestor why` exits with 0 although it has found a cause.
  'why-exits-with-zero': {
    capability: 'diagnosis',
    file: 'apps/nestor/src/diagnosis/why.ts',
    right: 'return report.causes.length;',
    wrong: 'return report.unread.length;',
    suite: 'test/e2e/diagnosis/commands.spec.ts',
    test: 'exits with 1 and prints the causes as JSON',
    symptom: /toMatchObject/,
    runsAlone: true,
  },
  // A proxy for a ServiceAccount has an administrator's rights, so the tests of an operator miss what its role lacks.
  'proxy-as-administrator': {
    capability: 'test kit',
    file: 'apps/test-kit/src/cluster.ts',
    right: 'this.host.proxy(options)',
    wrong: 'this.host.proxy({})',
    suite: 'test/standalone/test-kit/kit.spec.ts',
    test: 'a ServiceAccount has only its own rights, also through a proxy',
    symptom: /toMatchObject/,
    runsAlone: true,
  },
  // The dashboard takes the promise of an access review for a permission, so every user sees the whole history.
  'review-not-awaited': {
    capability: 'dashboard',
    file: 'apps/dashboard/src/history/history-access.ts',
    right: 'await Promise.all(resources.map(mayList))',
    wrong: 'resources.map(mayList)',
    suite: 'test/e2e/dashboard/server.spec.ts',
    test: 'says who changed what, to those who may see the object',
    symptom: /toEqual|toMatchObject/,
    runsAlone: true,
  },
  // A new log level shifts the stored numbers of the others, so the errors that an earlier version has stored count as warnings.
  'stored-levels-shifted': {
    capability: 'logs, and opening old data',
    file: 'apps/logs/src/lines/level.ts',
    right: "'info', 'warn',",
    wrong: "'info', 'notice', 'warn',",
    suite: 'test/e2e/upgrade/stored-data.spec.ts',
    test: 'finds the log lines of a pod that is gone',
    symptom: /ERROR nothing is wrong/,
    runsAlone: true,
  },
  // `nestor up` does not write cluster.yaml, so the next start has lost the settings.
  'settings-not-saved': {
    capability: 'local clusters',
    file: 'apps/local/src/up/cluster-run.ts',
    right: 'await this.resolved.save();',
    wrong: '',
    suite: 'test/e2e/cluster-config.spec.ts',
    test: 'a plain up brings back the cluster',
    symptom: /ENOENT.*cluster\.yaml|not\.toContain|up --detach\n/,
    runsAlone: true,
  },
  // `nestor server recover --dry-run` drops the other servers.
  'recovery-ignores-dry-run': {
    capability: 'servers: recovery',
    file: 'apps/server/src/cluster/lifecycle/recover/apply.ts',
    right: 'runPlan(dialog, options,',
    wrong: 'runPlan(dialog, { ...options, dryRun: false },',
    suite: 'test/server/recovery/recovery.spec.ts',
    test: 'makes the survivor a cluster',
    symptom: /toBe\([^]*recoveries|recover --yes --dry-run/,
    runsAlone: true,
  },
  // `nestor server backup restore --dry-run` writes to the cluster.
  'restore-ignores-dry-run': {
    capability: 'servers: backups',
    file: 'apps/server/src/backups/partial-restore/restore-part.ts',
    right: 'runPlan(request.dialog, request,',
    wrong: 'runPlan(request.dialog, { ...request, dryRun: false },',
    suite: 'test/server/partial-restore.spec.ts',
    test: 'changes nothing in a dry run, and when it refuses',
    symptom: /not\.toContain|--as none --dry-run/,
    runsAlone: true,
  },
  // A pod can write twice the size of its claim, and use up the room for the volume's snapshots.
  'quota-too-large': {
    capability: 'servers: replicated volumes',
    file: 'apps/server/src/volumes/pool/volume-quotas.ts',
    right: 'Math.min(reservedBytes({ bytes }), ',
    wrong: 'Math.max(reservedBytes({ bytes }), ',
    suite: 'test/server/volumes/volumes.spec.ts',
    test: 'enforces and expands its size',
    symptom: /resolved instead of rejected/,
    runsAlone: true,
  },
  // A team's network policy counts as an ordinary one, so a member's policy can open the team's pods to other teams.
  'team-policy-widened': {
    capability: 'servers: teams',
    file: 'libs/host-network/src/network-policy/policy-table.ts',
    right: "(direction === 'ingress' && isTeamPolicy(policy) ? 'team' : direction)",
    wrong: 'direction',
    suite: 'test/server/teams/two-teams.spec.ts',
    test: 'database from the other team, even if a member allows all traffic',
    symptom: /resolved instead of rejected/,
    runsAlone: true,
  },
};
