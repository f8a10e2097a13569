import { type Problem } from './problem';
import { withLastChange } from './changes';
import { stoppedServiceFindings } from './compose-services';
import { type Context, contextOf, type Finding } from './finding';
import { rootCauses } from './root-causes';
import { localhostNameFindings } from './localhost-name';
import { autoscalerFindings } from './rules/autoscalers';
import { hangingConnectionFindings } from './rules/blocked-connections';
import { deletionFindings } from './rules/deletions';
import { customResourceFindings, extensionFindings } from './rules/extensions';
import { helmOrderFindings } from './rules/helm-order';
import { listenerFindings } from './rules/listeners';
import { policyFindings } from './rules/network-policies';
import { nodeFindings } from './rules/nodes';
import { pathPrefixFindings } from './rules/path-prefixes';
import { rbacFindings } from './rules/rbac';
import { responseFindings } from './rules/responses';
import { routeFindings } from './rules/routes';
import { serviceFindings } from './rules/services';
import { storageFindings } from './rules/storage';
import { workloadFindings } from './rules/workloads';
import { type Snapshot } from './snapshot';

const rules: readonly ((context: Context) => Iterable<Finding>)[] = [
  nodeFindings,
  workloadFindings,
  stoppedServiceFindings,
  storageFindings,
  serviceFindings,
  responseFindings,
  listenerFindings,
  localhostNameFindings,
  routeFindings,
  pathPrefixFindings,
  policyFindings,
  hangingConnectionFindings,
  autoscalerFindings,
  rbacFindings,
  extensionFindings,
  customResourceFindings,
  deletionFindings,
  helmOrderFindings,
];

/** The root causes in a snapshot, each once. Critical ones come first, and certain mistakes before symptoms. */
export function diagnose(snapshot: Snapshot): Problem[] {
  return causesIn(contextOf(snapshot));
}

export function causesIn(context: Context): Problem[] {
  return rootCauses(
    rules.flatMap((rule) => [...rule(context)]),
    context,
  ).map((cause) => withLastChange(context, cause));
}
