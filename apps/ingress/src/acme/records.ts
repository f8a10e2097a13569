import { createHash } from 'node:crypto';
import { Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { type AcmeCertificate, acmeCertificates, type AcmeStatus } from '#acme';
import { buildCrd, openObject, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControllerDependencies,
  deepEqualSemantic,
  type Informer,
  type InformerFactory,
  InjectDependencies,
} from '#controller';
import { type DeepReadonly, hasReason, ignoring, objectKey } from '#machinery';
import { namespaceUidAnnotation } from '#teams';

const { group, version, kind } = acmeCertificates;
const text = { type: 'string' };

/** It requires no field and keeps unknown ones, because servers of two versions write the records during an upgrade. */
const schema = openObject({
  spec: openObject({
    namespace: text,
    secretName: text,
    hosts: { type: 'array', items: text },
    directory: text,
    email: text,
  }),
  status: openObject({ problem: text, certificate: openObject({ serialNumber: text, renewAt: text, notAfter: text }) }),
});
const definition = buildCrd(acmeCertificates, schema, [
  ['Hosts', 'string', '.spec.hosts'],
  ['Expires', 'string', '.status.certificate.notAfter'],
  ['Problem', 'string', '.status.problem'],
]);

export function secretKey({ spec }: Pick<AcmeCertificate, 'spec'>): string {
  return `${spec.namespace}/${spec.secretName}`;
}

/** The latest version of a record, during one `reconcile`. */
export class OpenRecord {
  constructor(
    private readonly client: ObjectClient,
    public value: DeepReadonly<AcmeCertificate>,
  ) {}

  get name(): string {
    return objectKey(this.value).name;
  }

  /** Writes only if something changes. `undefined` removes a field. */
  async save(changes: AcmeStatus, spec = this.value.spec): Promise<void> {
    await this.write({ ...this.value, spec, status: { ...this.value.status, ...changes } });
  }

  /** Gives the record to a Namespace object. One write replaces all contents, so that its members never see the earlier ones. */
  async assign(namespaceUid: string, contents: DeepReadonly<Pick<AcmeCertificate, 'spec' | 'status'>>): Promise<void> {
    const annotations = { ...this.value.metadata?.annotations, [namespaceUidAnnotation]: namespaceUid };
    const { spec, status } = contents;
    await this.write({ ...this.value, metadata: { ...this.value.metadata, annotations }, spec, status });
  }

  async delete(): Promise<void> {
    await ignoring(this.client.delete(acmeCertificates, objectKey(this.value)), 'NotFound');
  }

  private async write(changed: DeepReadonly<AcmeCertificate>): Promise<void> {
    if (!deepEqualSemantic(changed, this.value))
      this.value = await this.client.update<AcmeCertificate>(acmeCertificates, changed);
  }
}

/** Reads and writes the AcmeCertificates. */
@Injectable()
export class AcmeRecords implements OnApplicationShutdown {
  readonly informer: Informer<AcmeCertificate>;
  private readonly informers: InformerFactory;
  private readonly client: ObjectClient;

  constructor(@InjectDependencies() { informers, client }: ControllerDependencies) {
    this.client = client;
    // The leader installs the CRD, so its term must not wait for this informer.
    this.informers = informers.temporary();
    this.informer = this.informers.informer(acmeCertificates);
  }

  onApplicationShutdown(): Promise<void> {
    return this.informers.stop();
  }

  async install(): Promise<void> {
    const options = { fieldManager: 'nestor', force: true };
    await this.client.patch(resources.customResourceDefinitions, objectKey(definition), 'apply', definition, options);
  }

  /** Bypasses the cache, because an outdated record could repeat an order. @param key `namespace/name` of the Secret */
  async open(key: string): Promise<OpenRecord | undefined> {
    const found = await ignoring(
      this.client.get(acmeCertificates, { namespace: '', name: recordName(key) }),
      'NotFound',
    );
    return found && new OpenRecord(this.client, found);
  }

  async create(spec: AcmeCertificate['spec'], namespaceUid: string | undefined): Promise<OpenRecord> {
    const annotations = namespaceUid === undefined ? undefined : { [namespaceUidAnnotation]: namespaceUid };
    const metadata = { name: recordName(secretKey({ spec })), annotations };
    const record = { apiVersion: `${group}/${version}`, kind, metadata, spec, status: {} };
    try {
      return new OpenRecord(this.client, await this.client.create(acmeCertificates, record));
    } catch (error) {
      // Somebody has deleted the CRD. The retry needs it.
      if (hasReason(error, 'NotFound')) await this.install();
      throw error;
    }
  }
}

/** The name of a namespace has no dots, so two Secrets never share a record. */
function recordName(key: string): string {
  return key.length <= 240 ? key.replace('/', '.') : createHash('sha224').update(key).digest('hex');
}
