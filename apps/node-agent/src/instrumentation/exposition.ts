/** A value with its labels. */
export interface Sample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
  /** Follows the name in metrics that consist of several: `_bucket`. */
  readonly suffix?: '_bucket' | '_sum' | '_count';
  /** When it was measured, in milliseconds since the epoch. Absent: when it is scraped. */
  readonly time?: number;
}

export interface Family {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'untyped';
  readonly help: string;
  readonly samples: readonly Sample[];
}

export function gaugeFamily(name: string, help: string, samples: readonly Sample[]): Family {
  return { name, type: 'gauge', help, samples };
}

export const expositionType = 'text/plain; version=0.0.4; charset=utf-8';

/** Formats metrics for Prometheus. As upstream, they are sorted by name, and those without samples are left out. */
export function formatFamilies(families: readonly Family[]): string {
  return [...families]
    .filter(({ samples }) => samples.length > 0)
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, type, help, samples }) => {
      const lines = samples.map(({ labels = {}, value, time, suffix = '' }) => {
        const when = time === undefined ? '' : ` ${Math.round(time)}`;
        return `${name}${suffix}${formatLabels(labels)} ${formatValue(value)}${when}\n`;
      });
      return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`;
    })
    .join('');
}

function formatValue(value: number): string {
  return value === Infinity ? '+Inf' : String(value);
}

const escapes: Readonly<Record<string, string>> = { '\\': '\\\\', '"': '\\"', '\n': '\\n' };

function formatLabels(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${value.replace(/["\\\n]/g, (character) => escapes[character] ?? '')}"`,
  );
  return pairs.length === 0 ? '' : `{${pairs.sort().join(',')}}`;
}
