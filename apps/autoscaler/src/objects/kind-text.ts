import { type DeepReadonly, isSameList, type KubernetesObject } from '#machinery';
import { type AnyKindMetrics, type Family } from './family';
import { type GzipPiece, gzipPiece } from './gzip-piece';

type Objects = readonly DeepReadonly<KubernetesObject>[];

/** Some objects with their text. When one of them changes, a new group replaces it. */
interface Group {
  readonly objects: Objects;
  /** The lines of each family. Undefined if there are none. */
  readonly families: readonly (GzipPiece | undefined)[];
}

/** On average. Smaller groups make a change cheaper, but compress worse and make each scrape more expensive. */
const objectsPerGroup = 64;
const mostPerGroup = 4 * objectsPerGroup;

/**
 * The metrics of all objects of one kind, in Prometheus' text format. Keeps the text, compressed to less than a kilobyte for each pod: an update
 * only generates the text of objects near those that have changed.
 */
export class KindText {
  /** By their first objects. */
  private groups: ReadonlyMap<Objects[number], Group> = new Map();
  private readonly headers: readonly GzipPiece[];
  private readonly writers: readonly Writer[];
  private readonly identity: readonly (readonly [start: string, valueOf: AnyKindMetrics['identity'][string]])[];

  constructor(kind: AnyKindMetrics) {
    this.writers = kind.families.map(writerOf);
    this.identity = Object.entries(kind.identity).map(([label, valueOf]) => [`${label}="`, valueOf]);
    this.headers = kind.families.map(({ name, help, type }) =>
      gzipPiece(Buffer.from(`# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`)),
    );
  }

  /** In steps of a few milliseconds, after which others may work. The text changes with the last step. */
  *update(objects: Objects): Generator<void> {
    const groups = new Map<Objects[number], Group>();
    for (const members of inGroups(objects)) {
      const [first] = members;
      const known = this.groups.get(first);
      // By identity, since informers replace an object when it changes.
      if (known !== undefined && isSameList(known.objects, members)) {
        groups.set(first, known);
        continue;
      }
      groups.set(first, this.write(members));
      yield;
    }
    this.groups = groups;
  }

  /** The text as of the last update. All lines of a metric follow its header. */
  pieces(): GzipPiece[] {
    const groups = [...this.groups.values()];
    return this.headers.flatMap((header, family) => [
      header,
      ...groups.map(({ families }) => families[family]).filter((piece) => piece !== undefined),
    ]);
  }

  private write(objects: Objects): Group {
    const identities = objects.map((object) =>
      this.identity.map(([start, valueOf]) => `${start}${escaped(valueOf(object) ?? '')}"`).join(','),
    );
    const families = this.writers.map((write) => {
      let text = '';
      for (let index = 0; index < objects.length; index++) text += write(objects[index]!, identities[index]!);
      return text === '' ? undefined : gzipPiece(Buffer.from(text));
    });
    return { objects, families };
  }
}

/**
 * Divides objects into groups. They are in the order of their creation, so those that change together, such as the pods of a Deployment, are often in
 * one group. A group ends after an object with certain last digits in its random UID, not after a fixed number of objects: otherwise each object
 * that is created or deleted would shift the limits of all later groups.
 */
function* inGroups(objects: Objects): Generator<readonly [Objects[number], ...Objects]> {
  let start = 0;
  for (const [index, { metadata }] of objects.entries()) {
    const isEnd = Number.parseInt(metadata?.uid?.slice(-6) ?? '', 16) % objectsPerGroup === 0;
    if (!isEnd && index + 1 < objects.length && index + 1 - start < mostPerGroup) continue;
    yield [objects[start]!, ...objects.slice(start + 1, index + 1)];
    start = index + 1;
  }
}

/** The lines of an object in one family. @param identity the labels that identify the object */
type Writer = (object: Objects[number], identity: string) => string;

function writerOf({ name, labels, samples }: Family<KubernetesObject>): Writer {
  const start = `${name}{`;
  const starts = labels.map((label) => `,${label}="`);
  return (object, identity) => {
    let text = '';
    for (const sample of samples(object)) {
      text += start + identity;
      for (let index = 1; index < sample.length; index++) {
        text += `${starts[index - 1]}${escaped(sample[index] as string)}"`;
      }
      text += `} ${sample[0]}\n`;
    }
    return text;
  };
}

const escapes: Readonly<Record<string, string>> = { '\\': '\\\\', '"': '\\"', '\n': '\\n' };
const special = /["\\\n]/;

function escaped(value: string): string {
  return special.test(value) ? value.replace(/["\\\n]/g, (character) => escapes[character] ?? '') : value;
}
