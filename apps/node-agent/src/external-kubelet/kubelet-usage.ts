import { type IncomingMessage } from 'node:http';
import { get, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { type Usage, type UsageReport } from '#bus/usage';

/** The kubelet omits what it has not measured yet. */
interface Stats {
  readonly startTime: string;
  readonly cpu?: { readonly time: string; readonly usageCoreNanoSeconds?: number };
  readonly memory?: { readonly workingSetBytes?: number };
}

interface Summary {
  readonly node: Stats;
  readonly pods?: readonly {
    readonly podRef: { readonly namespace: string; readonly name: string; readonly uid: string };
    readonly containers?: readonly (Stats & { readonly name: string })[];
  }[];
}

const timeoutMs = 10_000;

/** Reads the kubelet's `/stats/summary`, and converts it to the report that a node agent publishes. */
export async function readKubeletUsage(node: string, kubelet: RequestOptions): Promise<UsageReport> {
  const path = '/stats/summary?only_cpu_and_memory=true';
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ ...kubelet, path, agent: false, signal: AbortSignal.timeout(timeoutMs) }, resolve).on('error', reject);
  });
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`the kubelet responds with ${response.statusCode}: ${body}`);
  const summary = JSON.parse(body) as Summary;
  const machine = toUsage(summary.node);
  if (machine === undefined) throw new Error('the kubelet has not measured the node yet');
  const containers = (summary.pods ?? []).flatMap(({ podRef: { namespace, name, uid }, containers: all }) =>
    (all ?? []).flatMap((stats) => {
      const usage = toUsage(stats);
      return usage === undefined ? [] : { namespace, pod: name, podUid: uid, container: stats.name, ...usage };
    }),
  );
  return { node, machine, containers };
}

function toUsage({ startTime, cpu, memory }: Stats): Usage | undefined {
  if (cpu?.usageCoreNanoSeconds === undefined || memory?.workingSetBytes === undefined) return undefined;
  return {
    time: Date.parse(cpu.time),
    startTime: Date.parse(startTime),
    cpuNanoseconds: cpu.usageCoreNanoSeconds,
    workingSetBytes: memory.workingSetBytes,
  };
}
