// The commands that start containers: `up`, `run`, `watch` and `import-volumes`.
import { asUserError, findUnreadableFiles, loadProject, type Project } from '#compose';
import * as engine from '#compose/engine';
import { errorMessage, UserError } from '#machinery';
import { onStopSignal } from '#process';
import { type OutputOptions, printJson, printJsonLine, reserveStandardOutput } from '#terminal';
import {
  CapturedOutput,
  type ClusterOptions,
  completeAdvice,
  runAttached,
  type StartOptions,
  withFoundProject,
  withStartedProject,
} from '../../../compose';
import { exitWith, type TerminalOptions, usesTerminal, withoutSeparator } from './exec';
import { formatReplicas } from './ps';

/** Seconds that `run` and `watch` wait for services. */
const waitTimeout = 600;
const forwardedSignals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGALRM'] as const;

interface UpCommandOptions extends StartOptions, engine.UpOptions, OutputOptions {
  readonly watch?: boolean;
}

export function up(named: readonly string[], options: UpCommandOptions): Promise<void> {
  if (options.watch === true && options.build === false)
    throw new UserError('--watch rebuilds images, so it cannot be used with --no-build');
  const isJson = options.output === 'json';
  if (isJson) reserveStandardOutput();
  const request = { ...options, named };
  const start = async (session: engine.Session, project: Project): Promise<void> => {
    const names = engine.identifyProject(session);
    const plan = await engine.confirmUp(session, project, request, async () => {
      if (options.watch === true) {
        const flags = { ...options, build: options.build };
        return watchProject(session, project, { ...request, startsServices: true, flags });
      }
      if (options.abortOnContainerExit === true)
        return exitWith(await engine.upUntilExit(session, project, { ...request, onStopSignal }));
      const summary = await engine
        .up(session, project, request, engine.machineNetwork)
        .catch(async (error: unknown) => {
          if (isJson && error instanceof engine.ReleaseFailure) printJson({ ...names, release: error.outcome });
          else if (isJson && error instanceof engine.ServiceFailure)
            printJson({ ...names, failedServices: error.services, replicas: await engine.listReplicas(session) });
          throw error;
        });
      if (isJson) printJson(summary);
      else {
        printSummary({ ...summary, domains: [] });
        for (const line of await engine.formatSites(summary)) session.reporter.say(line);
      }
      const verdict = engine.judgeSites(summary.sites);
      if (verdict !== undefined) console.error(`nestor: ${completeAdvice(verdict.message, options)}`);
      exitWith(verdict?.exitCode ?? 0);
      const advice = 'The services keep running. Follow them with: nestor compose logs -f';
      if (!isJson && options.detach !== true) console.log(completeAdvice(advice, options));
    });
    if (isJson && options.dryRun) printJson({ ...names, plan });
  };
  return withStartedProject(named, options, start, (project) => {
    engine.checkFlags(project, named, options);
    if (options.watch === true) engine.selectWatched(project);
  });
}

export function run(
  name: string,
  words: readonly string[],
  options: StartOptions & TerminalOptions & engine.RunOptions & { quiet?: boolean },
): Promise<void> {
  reserveStandardOutput();
  if (options.quiet === true) console.log = () => undefined;
  const hasTerminal = usesTerminal(options);
  const capture = options.output === 'json' ? new CapturedOutput() : undefined;
  return withStartedProject([name], options, async (session, loaded) => {
    const project = engine.withOneOff(
      loaded,
      name,
      withoutSeparator(words),
      { ...options, hasTerminal },
      session.source,
    );
    const terminal: engine.RunTerminal = {
      attach: (pod, signal) => runAttached(session.cluster.access, pod, undefined, { hasTerminal, signal, capture }),
      onSignal(forward) {
        for (const signal of forwardedSignals) process.on(signal, forward);
        return () => forwardedSignals.forEach((signal) => process.off(signal, forward));
      },
    };
    const { podName, exitCode } = await engine.runOnce(session, project, name, { ...options, waitTimeout }, terminal);
    if (capture !== undefined) printJson({ pod: podName, ...(exitCode !== undefined && capture.summarize(exitCode)) });
    else if (exitCode === undefined) process.stdout.write(`${podName}\n`);
    exitWith(exitCode ?? 0);
  });
}

export function watch(
  named: readonly string[],
  options: StartOptions & OutputOptions & { readonly up: boolean },
): Promise<void> {
  const { output, accept, up: startsServices } = options;
  if (output === 'json') reserveStandardOutput();
  const request = { named, output, startsServices, waitTimeout, flags: { accept } };
  return withStartedProject(
    named,
    options,
    (session, project) => watchProject(session, project, request),
    engine.selectWatched,
  );
}

function watchProject(
  session: engine.Session,
  project: Project,
  request: OutputOptions &
    Pick<Parameters<typeof engine.watch>[2], 'named' | 'startsServices' | 'waitTimeout' | 'flags'>,
): Promise<void> {
  const isJson = request.output === 'json';
  const onEvent = (event: engine.WatchEvent): void => {
    if (isJson) printJsonLine(event);
    else if (event.event === 'up') printSummary(event);
  };
  const describeError = (error: unknown): string => errorMessage(asUserError(error));
  // The output of hooks must not mix with the events.
  const reporter = isJson ? { ...session.reporter, stdout: session.reporter.stderr } : session.reporter;
  const watched = engine.selectWatched(project);
  return engine.watch({ ...session, reporter }, project, { ...request, watched, onEvent, describeError });
}

export function importVolumes(named: readonly string[], options: ClusterOptions & engine.ImportOptions): Promise<void> {
  return withFoundProject({ ...options, volumes: true }, (session) => {
    const project = loadProject(session.source, [], { findMissing: findUnreadableFiles });
    return engine.importVolumes(session, project, named, options);
  });
}

function printSummary({ project, copy, namespace, replicas, domains }: engine.UpSummary): void {
  const subject = copy === undefined ? `Project ${project}` : `The copy ${copy} of ${project}`;
  console.log(`\n${formatReplicas(replicas)}\n\n${subject} is in the namespace ${namespace}`);
  for (const domain of domains) console.log(`Domain: https://${domain}`);
}
