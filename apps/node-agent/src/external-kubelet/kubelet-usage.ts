import { type SecureContextOptions } from 'node:tls';
import { type Usage, type UsageReport } from '#bus/usage';
import { sendRequest } from '#http';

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

/** Reads the kubelet's `/stats/summary`, and converts it to the report that a node agent publishes. */
export async function readKubeletUsage(
  node: string,
  authority: string,
  tls: SecureContextOptions,
): Promise<UsageReport> {
  const url = `https://${authority}/stats/summary?only_cpu_and_memory=true`;
  const { status, text } = await sendRequest(url, { ...tls, timeoutMs: 10_000, maxBytes: 64 << 20 });
  if (status !== 200) throw new Error(`the kubelet responds with ${status}: ${text}`);
  const summary = JSON.parse(text) as Summary;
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
