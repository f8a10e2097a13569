import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { allResources } from '#api';
import { type Field } from '#diagnosis';
import { kubernetesVersion } from '#machinery';
import { hookEventsIn, type Location, type Manifest, type ManifestSet, parseManifests } from './manifests';
import { runRenderer } from './renderer';

export const chartFile = /(^|\/)Chart\.yaml$|\.tgz$/;

/** What `helm install` learns from discovery. `helm template` knows no kinds, and lacks some groups. */
const builtInApis = allResources.flatMap(({ group, version, kind }) => {
  const apiVersion = group === '' ? version : `${group}/${version}`;
  return [apiVersion, `${apiVersion}/${kind}`];
});

export interface ChartOptions {
  readonly namespace: string;
  readonly release?: string;
  readonly values?: readonly string[];
  readonly apiVersions?: readonly string[];
  readonly set?: readonly string[];
}

/** Renders a chart, given as its Chart.yaml or as a package, and locates its objects in their templates. */
export async function renderChart(
  file: string,
  { namespace, release = 'release-name', values = [], set = [], apiVersions = [] }: ChartOptions,
): Promise<ManifestSet> {
  const chart = file.endsWith('.tgz') ? file : dirname(file);
  const text = await runRenderer(file, 'helm', [
    ...['template', '--include-crds', `--namespace=${namespace}`, `--kube-version=${kubernetesVersion}`],
    `--api-versions=${[...new Set([...builtInApis, ...apiVersions])].join()}`,
    ...values.map((path) => `--values=${path}`),
    ...set.map((assignment) => `--set=${assignment}`),
    ...['--', release, resolve(chart)],
  ]);
  const lines = text.split('\n');
  const locate = ({ line }: Location, field: Field = []): Location => {
    // Helm begins each document with `# Source: CHART/templates/FILE`. The templates of a packaged chart are no files.
    const comment = lines.slice(0, line).findLast((one) => one.startsWith('# Source: '));
    const template = comment && join(chart, comment.slice(comment.indexOf('/')).trim());
    return template && existsSync(template) ? { file: template, line: guessLine(template, field) } : { file, line: 1 };
  };
  const { manifests, unparsed } = parseManifests(file, text);
  return {
    manifests: manifests
      .filter((one) => !isTest(one))
      .map((one) => ({ ...one, locate: (field) => locate(one.locate(), field) })),
    unparsed: unparsed.map((one) => ({ ...one, ...locate(one) })),
  };
}

/** `--skip-tests` would also drop an object that the tests share with other hooks. */
function isTest(manifest: Manifest): boolean {
  const events = hookEventsIn(manifest);
  return events.length > 0 && events.every((event) => event === 'test' || event === 'test-success');
}

/** A template is no YAML, so this looks for the keys of the field, each below the one before. */
function guessLine(template: string, field: Field): number {
  const lines = readFileSync(template, 'utf8').split('\n');
  let line = 0;
  for (const key of field.filter((step) => typeof step === 'string')) {
    const found = lines.findIndex((text, index) => index >= line && text.replace(/^[\s-]+/, '').startsWith(`${key}:`));
    if (found < 0) break;
    line = found + 1;
  }
  return Math.max(1, line);
}
