import { Injectable } from '@nestjs/common';
import {
  ConversionWebhook,
  defineResource,
  defineVersion,
  ignoring,
  KubeClient,
  type ObjectOf,
  Operator,
  Permissions,
  Reconciler,
  resources,
  rules,
  type Stored,
} from '#operator';
import { z } from 'zod';

/** Has each kind of schema that needs a translation. */
export const Backup = defineResource({
  group: 'example.com',
  version: 'v1',
  kind: 'Backup',
  spec: z
    .object({
      keepHours: z.int().positive().default(24),
      note: z.string().nullable().optional(),
      mode: z.enum(['full', 'delta']).nullable().optional(),
      port: z.union([z.int().min(1), z.string().regex(/^[a-z]+$/)]).optional(),
      labels: z.record(z.string(), z.string()).optional(),
      since: z.iso.datetime().optional(),
      host: z.hostname().optional(),
      extra: z.unknown().optional(),
      target: z
        .discriminatedUnion('type', [
          z.object({ type: z.literal('s3'), bucket: z.string() }),
          z.object({ type: z.literal('disk'), path: z.string() }),
        ])
        .optional(),
    })
    .meta(rules({ rule: 'self.keepHours != 13', message: 'is unlucky' })),
});

export const BackupV1alpha1 = defineVersion(Backup, { version: 'v1alpha1', spec: z.object({ keepDays: z.int() }) });

@Injectable()
class BackupVersions {
  @ConversionWebhook({ from: BackupV1alpha1, to: Backup })
  up({ spec, status }: ObjectOf<typeof BackupV1alpha1>): ObjectOf<typeof Backup> {
    return { spec: { keepHours: spec.keepDays * 24 }, status };
  }

  @ConversionWebhook({ from: Backup, to: BackupV1alpha1 })
  down({ spec, status }: ObjectOf<typeof Backup>): ObjectOf<typeof BackupV1alpha1> {
    return { spec: { keepDays: Math.ceil(spec.keepHours / 24) }, status };
  }
}

/** Keeps a ConfigMap without an owner reference, as it would keep something outside of the cluster. */
@Reconciler({ for: Backup, finalizer: 'example.com/archive' })
@Permissions(resources.configMaps, ['create', 'patch', 'delete'])
class BackupReconciler {
  constructor(private readonly client: KubeClient) {}

  async reconcile(backup: Stored<typeof Backup>): Promise<void> {
    const { name, namespace } = backup.metadata;
    await this.client.apply(resources.configMaps, { metadata: { name, namespace } });
    await this.client.applyStatus(Backup, backup, {
      conditions: [{ type: 'Ready', status: true, reason: 'Archived' }],
    });
  }

  async finalize({ metadata: { name, namespace = '' } }: Stored<typeof Backup>): Promise<void> {
    await ignoring(this.client.delete(resources.configMaps, { namespace, name }), 'NotFound');
  }
}

@Operator({ name: 'backup-operator', providers: [BackupReconciler, BackupVersions] })
export class BackupOperator {}
