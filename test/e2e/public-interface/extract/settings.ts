import { type AnyComponent, type Setting, type SettingsTable } from '#process';
import { type Key } from '../../../../apps/composition/src/config/keys';
import { type InterfaceRecord } from '../record';
import { type Checkout } from './checkout';

/** Records the environment variables, and the keys of `cluster.yaml`, which `nestor server config` also sets. */
export function recordSettings(checkout: Checkout, record: InterfaceRecord): void {
  const components = checkout.loadDeclaration<AnyComponent[]>('apps/components', 'components');
  const common = checkout.loadDeclaration<SettingsTable>('libs/process', 'processSettings');
  for (const { name: component, settings } of [...components, { name: 'every-process', settings: common }]) {
    for (const [name, setting] of Object.entries(settings)) {
      record.add(`component ${component}`, setting.default === undefined && !setting.optional && `requires ${name}`);
      record.add(`setting ${component} ${name}`, ...describeSetting(setting));
    }
  }
  const keys = checkout.loadDeclaration<Map<string, Key>>('apps/composition/src/config', 'keys');
  for (const { path, setting, flag } of keys.values())
    record.add(`key ${path}`, flag !== undefined && `flag ${flag}`, ...describeSetting(setting));
  // The command line reads these variables without declaring them.
  for (const text of checkout.sources.values())
    for (const [, name] of text.matchAll(/'((?:NESTOR|COMPOSE)_[A-Z_]+)'/g)) record.add(`variable ${name}`);
}

function describeSetting(setting: Setting): (string | false)[] {
  const { kind, absent, needs, bounds, choices = [] } = setting;
  const fallback = setting.default === undefined ? absent : `\`${setting.default}\``;
  return [
    `kind ${kind}`,
    fallback !== undefined && `default ${fallback}`,
    needs !== undefined && `requires ${needs}`,
    bounds !== undefined && `requires ${bounds.join(' to ')}`,
    ...choices.map((choice) => `choice ${choice}`),
  ];
}
