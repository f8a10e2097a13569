const cpuUnits = ['n', 'u', 'm', ''];
const memoryUnits = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

/** CPU as a canonical quantity: `1500n`, `250m`, `2`. */
export function cpuQuantity(nanocores: number): string {
  return quantity(nanocores, 1000, cpuUnits);
}

/** Memory as a canonical quantity: `1500`, `12Mi`. */
export function memoryQuantity(bytes: number): string {
  return quantity(bytes, 1024, memoryUnits);
}

function quantity(value: number, factor: number, units: readonly string[]): string {
  if (value === 0) return '0';
  let unit = 0;
  let rest = value;
  while (rest % factor === 0 && unit < units.length - 1) {
    rest /= factor;
    unit++;
  }
  return `${rest}${units[unit]}`;
}
