import { setImmediate } from 'node:timers/promises';
import { parseGroupVersion, protobufEncoder, schemaFor } from '#api';
import { type DeepReadonly, getOrCreate, type KubernetesObject, type StructSchema } from '#machinery';
import { type ListResult, type WatchEventType } from '../../../core/request/api-result';
import { VersionedObject } from '../../../core/cache/versioned-object';
import { EncodedObjects } from './encoded-objects';

// Responses of type `application/vnd.kubernetes.protobuf`, as upstream's Protobuf serializer writes them.

const { bytesField, encodeProtobufMessage, envelopeEnd, envelopeStart, stringField, varint } = protobufEncoder();

/** Field 2 of an envelope is its message, and field 2 of a list are its items. An encoded object therefore serves for both. */
const contentField = 2;
const contentTag = contentField * 8 + 2;
const rawTag = 1 * 8 + 2;
/** Leaves room for the length of an event. */
const frameLength = Buffer.alloc(4);
const maximumRememberedBytes = 64 * 1024 * 1024;

/** By `apiVersion` and kind, of which only built-in ones have a message. */
const envelopeStarts = new Map<string, Buffer>();
const objects = new EncodedObjects(({ object }) => encodeContent(object), maximumRememberedBytes);

/** The parts of a response with one object: of a stored kind, a Status, a review or a discovery document. */
export function protobufObject(object: VersionedObject | DeepReadonly<KubernetesObject>): readonly Buffer[] {
  const { apiVersion = '', kind = '' } = object instanceof VersionedObject ? object.object : object;
  const content = object instanceof VersionedObject ? objects.get(object) : encodeContent(object);
  const start = getOrCreate(envelopeStarts, `${apiVersion} ${kind}`, () => envelopeStart(apiVersion, kind));
  return [start, content, envelopeEnd];
}

/** Encodes the items of a list. Other requests continue meanwhile, since 10,000 pods take 0.2 s. */
export async function encodeItems({ items }: ListResult): Promise<readonly Buffer[]> {
  const encoded: Buffer[] = [];
  let pauseAt = performance.now() + maximumTurnMs;
  for (const item of items) {
    encoded.push(objects.get(item));
    if (encoded.length % 64 !== 0 || performance.now() < pauseAt) continue;
    await setImmediate();
    pauseAt = performance.now() + maximumTurnMs;
  }
  return encoded;
}

const maximumTurnMs = 10;

/** The parts of a response with a list. `encodedItems` come from `encodeItems`. */
export function protobufList({ resource, metadata }: ListResult, encodedItems: readonly Buffer[]): readonly Buffer[] {
  const { apiVersion, definition } = resource;
  const encoded = encodeProtobufMessage({ metadata }, schemaOf(apiVersion, definition.listKind));
  let length = encoded.length;
  for (const item of encodedItems) length += item.length;
  return [
    envelopeStart(apiVersion, definition.listKind),
    varint(contentTag),
    varint(length),
    encoded,
    ...encodedItems,
    envelopeEnd,
  ];
}

/**
 * The parts of a response with a PartialObjectMetadataList of a built-in kind. The metadata is the first field of every message, so it
 * is copied from the encoded objects.
 */
export function protobufMetadataList(
  { metadata }: ListResult,
  encodedItems: readonly Buffer[],
  version: string,
): readonly Buffer[] {
  const { metadataField, itemsField } = partialListFields(version);
  // Each item needs less space than its whole object.
  const list = Buffer.allocUnsafe(encodedItems.reduce((sum, { length }) => sum + length, 0));
  let position = 0;
  for (const content of encodedItems) {
    const start = afterVarint(content, 1);
    let length = 0;
    const end = afterVarint(content, start + 1);
    for (let index = end - 1; index > start; index--) length = length * 128 + ((content[index] ?? 0) & 0x7f);
    list[position++] = itemsField * 8 + 2;
    position = writeVarint(list, end - start + length, position);
    position += content.copy(list, position, start, end + length);
  }
  const encoded = encodeProtobufMessage(metadata, schemaOf('v1', 'ListMeta'), metadataField);
  const parts = [list.subarray(0, position), encoded];
  if (metadataField < itemsField) parts.reverse();
  return [
    envelopeStart(`meta.k8s.io/${version}`, 'PartialObjectMetadataList'),
    varint(contentTag),
    varint(position + encoded.length),
    ...parts,
    envelopeEnd,
  ];
}

function afterVarint(bytes: Buffer, position: number): number {
  let index = position;
  while ((bytes[index] ?? 0) > 0x7f) index++;
  return index + 1;
}

function writeVarint(target: Buffer, value: number, start: number): number {
  let position = start;
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) target[position++] = (rest & 0x7f) | 0x80;
  target[position++] = rest;
  return position;
}

/** A watch event, with its length in four bytes before it. */
export function protobufEvent(type: WatchEventType, object: VersionedObject | DeepReadonly<KubernetesObject>): Buffer {
  const parts = protobufObject(object);
  const objectLength = parts.reduce((sum, { length }) => sum + length, 0);
  // Field 2 of the event is a RawExtension, whose field 1 is the object.
  const rawStart = Buffer.concat([varint(rawTag), varint(objectLength)]);
  const eventStart = [stringField(1, type), varint(contentTag), varint(rawStart.length + objectLength), rawStart];
  const frame = Buffer.concat([frameLength, ...eventStart, ...parts]);
  frame.writeUInt32BE(frame.length - frameLength.length);
  return frame;
}

function encodeContent(object: DeepReadonly<KubernetesObject>): Buffer {
  const { apiVersion = '', kind = '' } = object;
  const { group, version } = parseGroupVersion(apiVersion);
  if (group === 'meta.k8s.io') return bytesField(contentField, encodePartial(object, version));
  return encodeProtobufMessage(object, schemaOf(apiVersion, kind), contentField);
}

function schemaOf(apiVersion: string, kind: string): StructSchema {
  // Some discovery documents have no version.
  const { group, version } = parseGroupVersion(apiVersion === '' ? 'v1' : apiVersion);
  return schemaFor(group, version, kind);
}

type PartialObject = DeepReadonly<KubernetesObject> & { readonly items?: readonly PartialObject[] };

function partialListFields(version: string): { metadataField: number; itemsField: number } {
  return version === 'v1beta1' ? { metadataField: 2, itemsField: 1 } : { metadataField: 1, itemsField: 2 };
}

/** Encodes a PartialObjectMetadata or a list of them. */
function encodePartial({ metadata = {}, items }: PartialObject, version: string): Buffer {
  if (items === undefined) return encodeProtobufMessage(metadata, schemaOf('v1', 'ObjectMeta'), 1);
  const { metadataField, itemsField } = partialListFields(version);
  const encoded = [
    encodeProtobufMessage(metadata, schemaOf('v1', 'ListMeta'), metadataField),
    ...items.map((item) => bytesField(itemsField, encodePartial(item, version))),
  ];
  return Buffer.concat(metadataField < itemsField ? encoded : [...encoded.slice(1), ...encoded.slice(0, 1)]);
}
