import { type DeclaredRole, peerView, resources as builtIn } from '#api';
import {
  busCredentialsPath,
  eventSubject,
  heartbeatSubject,
  idleSubject,
  inboxPrefix,
  nodeSubject,
  requestSubjects,
} from '#bus';
import { componentLogSubject, logQueue, logReadySubject, logSubject } from '#bus/log-batches';
import { processMetricsSubject, processReportSubject, usageSubject } from '#bus/usage';
import { type UserInfo } from '#kinds';
import { type Clock, badRequest, genericServerResponse, scaleTimeout } from '#machinery';
import { type BusPermissions, issueBusToken } from '#pki';
import { users as componentUsers } from '#process';
import { authenticated } from '../../auth/authn/authenticator';
import { type Authorizer, resourceAttributes, type ResourceRequest } from '../../auth/authz/attributes';
import { type GatewayConfig } from '../../config';
import { jsonResult } from '../../core/request/api-result';
import { type PathRoute } from '../../core/request/path-route';
import { type ResourceTable } from '../../core/resources/resource-table';
import { readServerUrls } from '../../core/server-urls';
import { isNode, nodePrefix, readCredentialsRequest } from '../subscribers/credentials-request';

const lifetimeMs = 24 * 3600_000;
const nodesSubject = eventSubject('', 'nodes');
/** Nodes ask for the list of servers less often in a larger cluster. */
const [POLL_MS_PER_NODE, LONGEST_POLL_MS] = [50, 60_000];

export interface BusCredentialsOptions extends NonNullable<GatewayConfig['bus']> {
  readonly groupsOf: (user: string) => readonly string[];
  readonly authorizer: Authorizer;
  readonly table: ResourceTable;
  readonly roles?: readonly DeclaredRole[];
  readonly clock: Clock;
}

/**
 * `POST {"publicKey": "U…"}` answers `{"token": …, "expiresAt": …, "servers": […]}`: a credential for the sender that
 * is valid for a day. With it the sender may make requests as itself and the users that it may act as, and subscribe to
 * the event streams of resources that it may watch. A node may publish its heartbeats and usage reports, and send its logs. Users that may
 * `get` `nodes/metrics` may subscribe to the reports of all nodes and read the metrics of all components, and those that may `get` `nodes/log`
 * receive their logs.
 *
 * Users that are neither components nor nodes get no credentials for a broker. `SubscriberRoutes` serves them.
 *
 * Gateways of `nestor server` add the URLs of all `gateways`, and respond to `GET` with the two lists alone.
 */
export function busCredentialsRoute(options: BusCredentialsOptions): PathRoute {
  return async (request) => {
    if (request.path !== busCredentialsPath) return undefined;
    const isList = request.method === 'GET' && options.cluster !== undefined;
    if (request.method !== 'POST' && !isList) throw genericServerResponse(405);
    const { user } = request;
    const actsAs = options.actsAs(user.name) ?? (isNode(user) ? [] : undefined);
    if (actsAs === undefined) return undefined;
    const servers = await serversOf(options);
    if (isList) {
      const pollMs = Math.min(LONGEST_POLL_MS, POLL_MS_PER_NODE * options.table.require(builtIn.nodes).cache.size);
      return jsonResult(200, { ...servers, ...(isNode(user) && { pollMs }) });
    }
    const { publicKey } = await readCredentialsRequest(request);
    const expiresAt = options.clock.now() + lifetimeMs;
    const token = await issueBusToken(options.accountSeed, {
      user: user.name,
      publicKey,
      permissions: permissionsOf(user, actsAs, options),
      expiresAt,
    }).catch((error: unknown) => {
      throw error instanceof RangeError ? badRequest(`publicKey: ${error.message}`) : error;
    });
    return jsonResult(201, { token, expiresAt, ...servers });
  };
}

async function serversOf({ servers, cluster }: BusCredentialsOptions): Promise<object> {
  const [broker] = servers ?? [];
  if (cluster === undefined || broker === undefined) return { servers };
  const { file, gateway } = cluster;
  return { servers: await readServerUrls(file, broker), gateways: await readServerUrls(file, gateway) };
}

/** Permissions of a gateway: it serves requests, publishes events, and reports the metrics of the store. */
export function gatewayPermissions(user: string): BusPermissions {
  return {
    publish: ['nestor.event.>', processReportSubject(user)],
    subscribe: ['nestor.api.> gateway', 'nestor.event.>', processMetricsSubject, `${inboxPrefix(user)}.>`],
    respondsWithinMs: scaleTimeout(60_000),
  };
}

function permissionsOf(user: UserInfo, actsAs: readonly string[], options: BusCredentialsOptions): BusPermissions {
  const users = [user, ...actsAs.map((name) => authenticated({ name, groups: options.groupsOf(name) }))];
  const seesAll = users.some((who) => isAllowed(options.authorizer, who, { verb: 'watch', group: '*', resource: '*' }));
  // The wildcard includes custom resources that are defined later.
  const streams = seesAll
    ? ['nestor.event.*.*']
    : watchableResources(options)
        .filter(({ group, plural }) =>
          users.some((who) => isAllowed(options.authorizer, who, { verb: 'watch', group, resource: plural })),
        )
        .map(({ group, plural }) => eventSubject(group, plural));
  const readMetrics = { verb: 'get', group: '', resource: 'nodes', subresource: 'metrics' };
  const publish = requestSubjects(user.name, actsAs);
  if (users.some((who) => isAllowed(options.authorizer, who, readMetrics))) {
    streams.push(usageSubject(), processReportSubject());
    publish.push(processMetricsSubject);
  }
  if (isNode(user)) {
    const node = user.name.slice(nodePrefix.length);
    streams.push(nodeSubject('pods', node), nodeSubject('nodes', node));
    if (seesAll || streams.includes(nodesSubject)) streams.push(`${nodesSubject}.${peerView}`);
    publish.push(heartbeatSubject('plain', user.name), heartbeatSubject('receipt', user.name));
    publish.push(usageSubject(node), logSubject(node));
    streams.push(logReadySubject);
  } else {
    publish.push(processReportSubject(user.name));
    streams.push(processMetricsSubject);
  }
  if (actsAs.includes(componentUsers.ingress)) {
    publish.push(componentLogSubject(user.name));
    streams.push(logReadySubject);
  }
  const readLogs = { verb: 'get', group: '', resource: 'nodes', subresource: 'log' };
  const receivesLogs = users.some((who) => isAllowed(options.authorizer, who, readLogs));
  if (receivesLogs) {
    streams.push(`${logSubject()} ${logQueue}`);
    publish.push(logReadySubject);
  }
  const monitorsNodes = actsAs.includes(componentUsers.controller('node-controller'));
  if (monitorsNodes) streams.push(heartbeatSubject('plain'), heartbeatSubject('receipt'));
  return {
    ...(receivesLogs || monitorsNodes ? { respondsWithinMs: scaleTimeout(60_000) } : {}),
    publish,
    subscribe: [`${inboxPrefix(user.name)}.>`, idleSubject, ...new Set(streams)],
  };
}

/** Includes what the roles of components name, because a CRD may be installed while a credential is in use. */
function watchableResources({ table, roles = [] }: BusCredentialsOptions): { group: string; plural: string }[] {
  const declared = roles
    .flatMap(({ rules }) => rules)
    .flatMap(({ verbs, apiGroups = [], resources = [] }) =>
      apiGroups.flatMap((group) => resources.map((plural) => ({ verbs, group, plural }))),
    )
    .filter(({ group, plural }) => group !== '*' && /^\w+$/.test(plural));
  const served = [...table.all, ...table.views].map(({ definition }) => definition);
  return [...served, ...declared].filter(({ verbs }) => verbs.includes('watch'));
}

function isAllowed(authorizer: Authorizer, user: UserInfo, request: ResourceRequest): boolean {
  return authorizer.authorize(resourceAttributes(user, request)).allowed;
}
