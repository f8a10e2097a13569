import { type InterfaceRecord } from './record';

const isDefault = (trait: string): boolean => trait.startsWith('default ');
const isLiteral = (value: string): boolean => /^`[^`]*`$/.test(value);
const isRequirement = (trait: string): boolean => trait.startsWith('requires ');

/**
 * Describes each change that can break a user of the released version.
 * @param upgradeNotes Markdown; a default may change if a line has the item's name and the new value, both as code
 */
export function findBreakingChanges(
  released: InterfaceRecord,
  current: InterfaceRecord,
  upgradeNotes: string,
): string[] {
  return [...released.items].flatMap(([item, before]) => {
    const after = current.items.get(item);
    if (after === undefined) return [`${item}: removed`];
    const lost = [...before].filter((trait) => !after.has(trait));
    const gained = [...after].filter((trait) => !before.has(trait));
    const changes = [
      ...lost.filter((trait) => !isDefault(trait) && !isRequirement(trait)).map((trait) => `lost "${trait}"`),
      ...gained.filter(isRequirement).map((trait) => `now ${trait}`),
    ];
    const [oldDefault, newDefault] = [defaultAmong(lost), defaultAmong(gained)];
    if (withoutWording(oldDefault) !== withoutWording(newDefault) && !announcesDefault(upgradeNotes, item, newDefault))
      changes.push(`the upgrade notes lack the change of its default from ${oldDefault} to ${newDefault}`);
    return changes.map((change) => `${item}: ${change}`);
  });
}

function defaultAmong(traits: readonly string[]): string {
  return traits.find(isDefault)?.slice('default '.length) ?? 'none';
}

/** A default that the help describes in a phrase may be reworded, so only its numbers and paths count. */
function withoutWording(value: string): string {
  if (value === 'none') return '';
  if (isLiteral(value) || !value.includes(' ')) return value;
  return value
    .split(/[ ,;]+/)
    .filter((word) => /[\d/]/.test(word))
    .join(' ');
}

function announcesDefault(upgradeNotes: string, item: string, value: string): boolean {
  const name = item.split(/[ .]/).at(-1);
  // The notes may use their own words for a default that is no literal value.
  const literal = isLiteral(value) ? value : '';
  return upgradeNotes.split('\n').some((line) => line.includes(`\`${name}\``) && line.includes(literal));
}
