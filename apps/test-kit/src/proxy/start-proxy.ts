import { randomUUID } from 'node:crypto';
import { type Discovery } from '#client/discovery';
import { conflict, genericServerResponse } from '#machinery';
import { type ApiAccess } from '../api-access';
import { checkInteger, checkOptions } from '../check-options';
import { durationMs } from '../duration';
import { type ClusterInMemory } from '../in-memory-cluster';
import { type RequestInfo } from '../request-info';
import { ActiveFault, type Effect, FILTER_OPTIONS, matcherOf } from './faults';
import { ProxyServer } from './proxy-server';
import { type ApiProxy, type Fault, type ProxyOptions, type RequestFilter } from './types';
import { Upstream } from './upstream';

/** Starts a proxy for one client on a free port of 127.0.0.1. */
export async function startProxy(
  { pki, clock, quiescence }: ClusterInMemory,
  access: ApiAccess,
  discovery: Discovery,
  { serviceAccount }: ProxyOptions,
): Promise<ApiProxy> {
  const adminToken = randomUUID();
  const token = serviceAccount === undefined ? adminToken : await access.tokenOf(serviceAccount);
  const server = new ProxyServer(pki.certificates.apiserver, new Upstream(access, adminToken), clock);
  const url = await server.listener.listen();
  const add = async (effect: Effect, filter: RequestFilter): Promise<Fault> => {
    const fault = new ActiveFault(effect, await matcherOf(filter, discovery), filter.times);
    server.add(fault);
    return fault;
  };
  return {
    kubeconfig: access.kubeconfigWith(token, serviceAccount?.namespace, url),
    async fail(options = {}) {
      checkOptions('fail', options, [...FILTER_OPTIONS, 'code']);
      const { code = 500 } = options;
      checkInteger('code', code, 400, 599);
      return add({ type: 'respond', statusFor: () => genericServerResponse(code).status }, options);
    },
    async conflict(filter = {}) {
      checkOptions('conflict', filter, FILTER_OPTIONS);
      const statusFor = ({ group, plural, name }: RequestInfo) => conflict({ group, resource: plural }, name).status;
      return add({ type: 'respond', statusFor }, { verb: ['update', 'patch'], times: 1, ...filter });
    },
    async delay(duration, filter = {}) {
      checkOptions('delay', filter, FILTER_OPTIONS);
      return add({ type: 'delay', ms: durationMs(duration) }, filter);
    },
    async disconnect(options = {}) {
      checkOptions('disconnect', options, [...FILTER_OPTIONS, 'afterRequest']);
      return add({ type: 'disconnect', afterRequest: options.afterRequest === true }, options);
    },
    async holdWatches(filter = {}) {
      checkOptions('holdWatches', filter, ['resource']);
      // The events of earlier writes still arrive.
      await quiescence.settleWithClients();
      return add({ type: 'hold' }, filter);
    },
    async dropWatches(options = {}) {
      checkOptions('dropWatches', options, ['resource', 'expired']);
      const matches = await matcherOf(options, discovery);
      await quiescence.settleWithClients();
      return server.dropWatches(matches, options.expired === true);
    },
    clear: () => server.clear(),
    stop: () => server.close(),
    [Symbol.asyncDispose]: () => server.close(),
  };
}
