// Opens the engine's session for each kind of command.
import { findUnreadableFiles, loadProject, type Project, projectNameOf, type Note } from '#compose';
import * as engine from '#compose/engine';
import { systemClock, UserError } from '#machinery';
import { type PlanFlags } from '#plans';
import { nonBlockingDialog, terminalReporter } from '#terminal';
import { adviseOnInterruption, completeAdvice } from './advice';
import { withCluster } from './cluster';
import { offerCluster } from './offer-cluster';
import { type ClusterOptions, withProjectErrors } from './options';
import { type Selection, selectNamespace, selectProject } from './selection';

type Use<T> = (session: engine.Session) => Promise<T>;

export interface StartOptions extends ClusterOptions, PlanFlags {
  readonly emptyVolumes?: boolean;
}

/** For commands that need only the project's name. */
export function withRunningProject<T>(options: ClusterOptions, use: Use<T>): Promise<T> {
  return withProjectErrors(async () => {
    const selection = await selectProject(options, { mustExist: true, note: () => undefined });
    return withSession(options, selection, { name: projectNameOf(selection.source) }, use);
  });
}

/** For commands that act on the services as they are in the cluster. They read the files as far as these are valid. */
export function withFoundProject<T>(options: ClusterOptions & { volumes?: boolean }, use: Use<T>): Promise<T> {
  return withProjectErrors(async () => {
    const selection = await selectProject(options);
    const found = engine.findProject(selection.source, options.volumes);
    return withSession(options, selection, found, (session) => use({ ...session, project: found.project }));
  });
}

/**
 * For commands that start services from the files. In a terminal, it offers to start a cluster if none runs, and to run a copy instead of
 * taking the project over from another directory.
 * @param check finds mistakes in the flags before anything is changed
 */
export function withStartedProject(
  named: readonly string[],
  options: StartOptions,
  use: (session: engine.Session, project: Project) => Promise<void>,
  check: (project: Project) => void = () => undefined,
): Promise<void> {
  const load = ({ source }: Selection): Project => {
    const project = loadProject(source, named, { findMissing: findUnreadableFiles });
    check(project);
    return project;
  };
  return withProjectErrors(async () => {
    await offerCluster(options, async () => void load(await selectProject(options, { note: () => undefined })));
    const selection = await selectProject(options, { starts: true });
    if (options.emptyVolumes === true && selection.copy === undefined)
      throw new UserError('--empty-volumes is for a new copy; add --copy NAME');
    const project = load(selection);
    if (project.selected.length === 0)
      throw new UserError('nothing was started, because all services have profiles; select one with --profile');
    const offered = await withSession(options, selection, project, async (session) => {
      const name = await engine.offerCopy(session, project, options);
      if (name !== undefined) return name;
      const confirmed = await engine.confirmStart(session, project, options);
      await use(confirmed, await adaptToCopy(confirmed, project, options));
      return undefined;
    });
    if (offered !== undefined) await withStartedProject(named, { ...options, copy: offered }, use, check);
  });
}

async function adaptToCopy(session: engine.Session, project: Project, options: StartOptions): Promise<Project> {
  const { copy, cluster, objects, source } = session;
  const copies = cluster.local?.copies;
  if (copies === undefined) return project;
  // A dry run has the same refusals and ports as the real command.
  const withoutWrites: Pick<engine.CopyHost, 'readRecords' | 'updateRecords'> = {
    readRecords: () => copies.readRecords(),
    updateRecords: async (change) => void change(await copies.readRecords()),
  };
  const host = options.dryRun === true ? withoutWrites : copies;
  if (copy === undefined) {
    if (options.copy === false) await engine.releaseDirectory(host, session, options);
    return project;
  }
  await engine.recordCopy(host, copy, project, source);
  return engine.withFreePorts(project, objects);
}

function withSession<T>(
  options: ClusterOptions,
  selection: Selection,
  { name, files }: engine.FoundProject,
  use: Use<T>,
): Promise<T> {
  const { source, copy } = selection;
  return withCluster(options, async (cluster) => {
    const isShared = cluster.local?.isServer !== false;
    const names = files && isShared ? await Promise.all(files.map(engine.nameInRepository)) : files;
    const namespace = selectNamespace(name, selection, options);
    const directory = isShared ? undefined : engine.describeWorkingDirectory(source, options);
    return use({
      cluster,
      objects: new engine.ProjectObjects(cluster.client, systemClock, name, namespace, names, files, directory),
      source,
      copy,
      reporter: reporterFor(source.note, options),
      prompt: nonBlockingDialog,
      onRelease: (advice) => adviseOnInterruption(advice, options),
    });
  });
}

export function reporterFor(print: Note, options: ClusterOptions): engine.Reporter {
  const say = (text: string): void => terminalReporter.say(completeAdvice(text, options));
  const note: Note = (position, text) => print(position, completeAdvice(text, options));
  return { ...terminalReporter, say, note, stdout: process.stdout, stderr: process.stderr };
}
