import { type CaRotation, rotationPhases } from '#pki';
import { body, json, noBody, type OperationGroup } from './operation';

/** A server's rotation, as it is stored and sent. */
export interface RotationState extends CaRotation {
  /** Whether all processes of the server use the keys of this phase. */
  readonly isLoaded?: boolean;
}

/** Values by key. Null removes the key. */
export type SettingTexts = Readonly<Record<string, string | null>>;

export interface SettingsChange {
  readonly texts: SettingTexts;
  /** The content of the files that the values name, in base64 by key. Each server uses a copy of its own. */
  readonly files: Readonly<Record<string, string>>;
}

/** The settings that limit how long, or how much, a server keeps data. */
export interface RetentionReport {
  /** The values in `cluster.yaml`. */
  readonly saved: SettingTexts;
  /** The values in effect. They differ from `saved` while an edit waits for a restart. */
  readonly running: SettingTexts;
  /** The values that an undo would write. Absent if the server has no unfinished change. */
  readonly earlier?: SettingTexts;
}

const rotation = body<CaRotation>((z) => {
  const next = z.object({ certificatePem: z.string(), keyPem: z.string() });
  return z.object({
    generation: z.integer(1),
    phase: z.oneOf(rotationPhases),
    // The keys become the names of files.
    cas: z.record(z.name, z.object({ oldPem: z.string(), next, crossPem: z.string() })),
  });
});

const settingsChange = body<SettingsChange>((z) =>
  z.object({ texts: z.record(z.string(), z.nullable(z.string())), files: z.record(z.string(), z.base64) }),
);

export const keys = {
  rotation: {
    path: 'keys/rotation',
    description: "Reports this server's phase of the CA rotation, or null before the first rotation.",
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<RotationState | null>(),
  },
  advance: {
    path: 'keys/advance',
    description: 'Enters a phase of the CA rotation, and restarts the processes with its keys.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: rotation,
    response: json<void>(),
  },
} satisfies OperationGroup;

export const settings = {
  changing: {
    path: 'settings/changing',
    description: 'Reports whether a change has been applied and not yet committed.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<boolean>(),
  },
  retentions: {
    path: 'settings/retentions',
    description: 'Reports the retention settings, and the values that an undo would give them.',
    since: '0.4.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<RetentionReport>(),
  },
  check: {
    path: 'settings/check',
    description: 'Fails if the server could not run with a change.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: settingsChange,
    response: json<void>(),
  },
  apply: {
    path: 'settings/apply',
    description: 'Writes a change to cluster.yaml, and reports whether the server needs a restart.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: settingsChange,
    response: json<boolean>(),
  },
  undo: {
    path: 'settings/undo',
    description:
      'Writes the earlier values back, apart from the keys in `except`, and reports whether the server needs a restart.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: body<{ readonly except?: readonly string[] }>((z) =>
      z.object({ except: z.optional(z.array(z.string())) }),
    ),
    response: json<boolean>(),
  },
  commit: {
    path: 'settings/commit',
    description: 'Forgets the earlier values.',
    since: '0.2.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<void>(),
  },
} satisfies OperationGroup;

/** Workers serve these since 0.2.0. */
export const upgrade = {
  installed: {
    path: 'upgrade/installed',
    description: 'Runs the installed program, and reports its version.',
    since: '0.1.0',
    servedBy: ['server', 'worker'],
    callers: 'administrators',
    request: noBody,
    response: json<string>(),
  },
  restart: {
    path: 'upgrade/restart',
    description: 'Restarts Nestor on the machine from the installed files, after responding.',
    since: '0.1.0',
    servedBy: ['server', 'worker'],
    callers: 'administrators',
    request: noBody,
    response: json<void>(),
  },
} satisfies OperationGroup;
