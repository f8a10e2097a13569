// Takes one sample: the time that requests take, and what they cost the server.
import { setTimeout as sleep } from 'node:timers/promises';
import { Connections, traffic } from './load.mjs';

/** Samples of each measure and server. */
export const rounds = 5;

const quietMs = 50;
/** A server that uses less of a core counts as idle. */
const idleShare = 0.1;

/** The server's CPU time in ms, once it has finished what requests have left to do: events, controllers, garbage. */
export async function cpuWhenIdle(server) {
  let cpu = server.cpuMilliseconds();
  for (let waited = 0; waited < 2000; waited += quietMs) {
    const before = cpu;
    await sleep(quietMs);
    cpu = server.cpuMilliseconds();
    if (cpu - before < idleShare * quietMs) break;
  }
  return cpu;
}

/**
 * Sends requests, and resolves with the totals: `wallMs`, `cpuMs`, and the bytes that were `sent`, `received` and `watched`.
 * @param beforeSend called with the index of each request
 * @param finished the sample lasts until this promise is resolved
 */
export async function sample(server, requests, { connections = 32, beforeSend, finished } = {}) {
  const pool = await Connections.open(server, connections);
  try {
    const cpuBefore = await cpuWhenIdle(server);
    Object.assign(traffic, { sent: 0, received: 0, watched: 0 });
    const start = performance.now();
    await Promise.all([pool.sendAll(requests, beforeSend), finished]);
    const wallMs = performance.now() - start;
    const cpuMs = (await cpuWhenIdle(server)) - cpuBefore;
    return { wallMs, cpuMs, ...traffic };
  } finally {
    pool.close();
  }
}

/** The cost of one of `count` requests. */
export function costPerRequest({ cpuMs, sent, received }, count) {
  return { cpuMs: cpuMs / count, sent: sent / count, received: received / count };
}

/** The cost of one of `count` events: what the same writes cost more with watchers than without. */
export function costPerEvent(watched, unwatched, count) {
  return { cpuMs: (watched.cpuMs - unwatched.cpuMs) / count, received: watched.watched / count };
}

/** Requests per second over 32 connections. */
export async function throughput(server, requests) {
  const totals = await sample(server, requests);
  return { value: (requests.length * 1000) / totals.wallMs, cost: costPerRequest(totals, requests.length) };
}

export function times(count, create) {
  return Array.from({ length: count }, (_, index) => create(index));
}
