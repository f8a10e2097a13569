import { type Command } from 'commander';
import { createKubeconfigClient } from '#client';
import { type AdministratorOptions } from '#cluster';
import { formatProblems, formatRef, type Reader, type Unread } from '#diagnosis';
import { readClusterProblems } from '#diagnosis/gather';
import { Inquiry, inquiryConnections, parseQuestion, type Report } from '#diagnosis/why';
import { inspectorFor } from '#inspection';
import { countOf, hasReason, terminalText, UserError } from '#machinery';
import { alignColumns, type OutputOptions, printJson, shellWord } from '#terminal';
import { callerAccess } from '../options/caller';
import { readerOfAccess } from '../options/reader';
import { exitByCauses } from './exit-code';

interface WhyOptions extends AdministratorOptions, OutputOptions {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly from?: string;
  readonly to?: string;
  readonly inspect: boolean;
  /** For a server's alerts, which know the problems of the cluster already. */
  readonly onlyWorkloads?: boolean;
  /** In seconds. */
  readonly inspectTime?: number;
}

/** Prints the causes of what is wrong in a cluster, a namespace, an object, a URL or a connection. */
export function why(words: readonly string[], options: WhyOptions, command: Command): Promise<void> {
  return exitByCauses(async () => {
    const question = parseQuestion(words, options);
    const access = await callerAccess(options, command);
    const client = createKubeconfigClient(access, { userAgent: 'nestor-why', connections: inquiryConnections });
    const { allNamespaces } = options;
    const scope = {
      namespace: allNamespaces ? undefined : options.namespace,
      allNamespaces,
      home: access.namespace ?? 'default',
    };
    const clusterProblems = options.onlyWorkloads
      ? undefined
      : readClusterProblems(client, [scope.namespace ?? scope.home]);
    try {
      const inspector = options.inspect ? inspectorFor(access) : undefined;
      const inspectionMs = options.inspectTime && options.inspectTime * 1000;
      const report = await new Inquiry(client, scope, { inspector, inspectionMs, clusterProblems }).answer(question);
      const isComplete = !report.unread.some(isFailedRead);
      if (options.output === 'json') printJson({ ...report, isComplete });
      else printReport(report, await readerOfAccess(access, options, [...report.causes, ...(report.notes ?? [])]));
      if (report.causes.length === 0 && !isComplete)
        throw new UserError('some reads have failed, so it is unknown whether there is a problem; try again');
      return report.causes.length;
    } catch (error) {
      if (hasReason(error, 'Unauthorized'))
        throw new UserError(`${access.server} rejects the credentials of the context "${access.context}"`);
      if (!hasReason(error, 'ServiceUnavailable', 'Timeout')) throw error;
      // A gateway without its store can still say which members are missing.
      const { problems = [] } = (await clusterProblems) ?? {};
      const nextStep = `\nIf it is a cluster of Nestor, run: nestor status --context ${shellWord(access.context)}`;
      const known = problems.length === 0 ? nextStep : `\n\n${formatProblems(problems)}`;
      throw new UserError(`cannot read the cluster of the context "${access.context}": ${error.message}${known}`, {
        cause: error,
      });
    } finally {
      await client.close();
    }
  });
}

function printReport(report: Report, reader: Reader): void {
  const { causes, notes = [], subjects = [], route = [], hops = [], steps = [], checked, unread } = report;
  for (const [namespace, refs] of Map.groupBy(subjects, (ref) => ref.namespace))
    console.log(`About ${refs.map(formatRef).join(', ')}${namespace ? ` in ${namespace}` : ''}\n`);
  if (route.length > 0) console.log(`Served by ${route.map(formatRef).join(' → ')} in ${route[0]?.namespace}\n`);
  const rows = [...hops, ...steps];
  if (rows.length > 0) console.log(`${alignColumns(rows.map(({ name, result, detail }) => [name, result, detail]))}\n`);
  if (causes.length > 0) console.log(`${formatProblems(causes, { reader })}\n`);
  if (notes.length > 0) console.log(`${formatProblems(notes, { label: 'NOTE', reader })}\n`);
  const last = steps.at(-1);
  if (last?.result === 'failed') console.log(`The connection stops at: ${last.name}.`);
  else if (causes.length === 0 && unread.some(isFailedRead))
    console.log('The state is unknown: some reads have failed, and the others show no cause.');
  else if (causes.length === 0 && rows.some(({ result }) => result !== 'ok'))
    console.log('No problems found in the steps that could be checked.');
  else console.log(causes.length === 0 ? 'No problems found.' : `${countOf(causes.length, 'cause')} found.`);
  if (causes.length === 0) console.log(formatChecked(checked));
  for (const line of unreadLines(unread)) console.error(terminalText(line));
}

function formatChecked({ objects, logs, sockets, requests, unreadyPods }: Report['checked']): string {
  const done = `${countOf(objects, 'object')}, ${countOf(logs, 'log')}, the sockets of ${countOf(sockets, 'pod')} and ${countOf(requests, 'GET request')}`;
  const unready =
    unreadyPods > 0 ? `\nNot ready: ${countOf(unreadyPods, 'pod')} in the namespaces that were read.` : '';
  return `Checked: ${done}.\nNot checked: other requests, and whether responses have the right content.${unready}`;
}

/** Many healthy pods cannot be inspected, such as those without `cat`. */
function isInspection(resource: string): boolean {
  return /^pods\/(exec|portforward)/.test(resource);
}

function isFailedRead({ resource, isForbidden }: Unread): boolean {
  return !isForbidden && !isInspection(resource);
}

/** An error may quote a URL, whose query has the whole command of an exec. */
function withoutQueries(message: string): string {
  return message.replaceAll(/(https:\/\/[^\s"?]+)\?[^\s"]*/g, '$1');
}

function unreadLines(unread: readonly Unread[]): string[] {
  const failures = unread
    .filter(({ isForbidden }) => !isForbidden)
    .map(({ resource, message }) =>
      isInspection(resource)
        ? `Not inspected: ${withoutQueries(message)}`
        : `Could not read ${resource}: ${withoutQueries(message)}`,
    );
  const forbidden = Map.groupBy(
    unread.filter(({ isForbidden }) => isForbidden),
    ({ namespace }) => namespace,
  );
  const denials = [...forbidden].map(([namespace, entries]) => {
    const names = entries.map(({ resource }) => resource).sort();
    if (!namespace && names.includes('pods') && names.length > 10)
      return `Not checked outside your namespace, because RBAC forbids it: ${names.length} resources, which --output json lists`;
    return `Not checked, because RBAC forbids reading them ${namespace ? `in ${namespace}` : 'cluster-wide'}: ${names.join(', ')}`;
  });
  return [...failures, ...denials];
}
