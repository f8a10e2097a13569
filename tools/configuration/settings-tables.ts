import {
  busSettings,
  databaseSettings,
  electionSettings,
  natsSettings,
  oidcSettings,
  processSettings,
  type Setting,
  type SettingsTable,
} from '#process';
import { components } from '../../apps/components';
import { clusterOptions, keys } from '../../apps/composition/src/config/keys';

const columns = ['name', 'type', 'if absent', 'description'];
const { API_SERVERS } = busSettings;

/** Settings that several components have, by the title of their section. */
const shared: Readonly<Record<string, SettingsTable>> = {
  'NATS and TLS': natsSettings,
  'Credentials for NATS': { API_SERVERS },
  'Leader election': electionSettings,
  PostgreSQL: databaseSettings,
  'OpenID Connect': oidcSettings,
};

const introductions: Readonly<Record<string, string>> = {
  'Leader election': 'The controllers of `nestor server` have shorter defaults, which `nestor config` prints.',
};

/** The sections of docs/reference/configuration.md that list settings, as Markdown: shared ones first, then a section per component. */
export function settingsSections(): string {
  return [
    section(
      'Keys of cluster.yaml',
      'Under `components`, each component takes its settings below that have no †.',
      clusterOptions,
    ),
    section('Every separate process', '', processSettings),
    ...Object.entries(shared).map(([title, table]) => section(title, introductions[title] ?? '', table)),
    ...[...components]
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ name, settings }) => componentSection(name, settings)),
  ].join('\n');
}

function componentSection(name: string, table: SettingsTable): string {
  const inherited = new Set<Setting>();
  const links: string[] = [];
  for (const [title, settings] of Object.entries(shared)) {
    const common = Object.values(settings).filter((setting) => Object.values(table).includes(setting));
    if (common.length > 0) links.push(`[${title}](#${title.toLowerCase().replaceAll(' ', '-')})`);
    for (const setting of common) inherited.add(setting);
  }
  const own = Object.fromEntries(Object.entries(table).filter(([, setting]) => !inherited.has(setting)));
  return section(name, links.length === 0 ? '' : `Also: ${links.join(', ')}.`, own);
}

function section(title: string, introduction: string, table: SettingsTable): string {
  const rows = Object.entries(table).map(([name, setting]) => [
    `\`${name}\`${setting.isWiring ? ' †' : ''}`,
    setting.kind,
    valueIfAbsent(setting),
    `${descriptionOf(setting)}${topKeyOf(name)}`,
  ]);
  const parts = [`## ${title}`, introduction, rows.length === 0 ? '' : markdownTable([columns, ...rows])];
  return `${parts.filter((part) => part !== '').join('\n\n')}\n`;
}

/** Aligns the columns as the formatter does. */
function markdownTable(rows: readonly (readonly string[])[]): string {
  const widths = columns.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const lines = rows.map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`);
  lines.splice(1, 0, `| ${widths.map((width) => '-'.repeat(width)).join(' | ')} |`);
  return lines.join('\n');
}

function valueIfAbsent(setting: Setting): string {
  if (setting.default !== undefined) return `\`${setting.default}\``;
  return setting.absent ?? (setting.optional === true ? 'none' : '**required**');
}

function descriptionOf({ help, choices }: Setting): string {
  if (choices === undefined || choices.every((choice) => help.includes(choice))) return help;
  return `${help} (${choices.map((choice) => `\`${choice}\``).join(', ')})`;
}

function topKeyOf(name: string): string {
  const key = [...keys.values()].find(({ component, variable }) => component === undefined && variable === name);
  return key === undefined ? '' : `. In cluster.yaml: \`${key.path}\``;
}
