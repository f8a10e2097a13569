import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { Injectable, type Type } from '@nestjs/common';
import { transformSync } from '@swc/core';
import * as framework from '#operator';
import { z } from 'zod';

type AnyResource = framework.CustomResource<
  framework.KubernetesObject & { spec: object; status?: { archive?: string } }
>;

const read = (file: string): string => readFileSync(join(__dirname, '../../..', file), 'utf8');

function codeUnder(page: string, heading: string): string {
  const section = read(page)
    .split(/^#+ /m)
    .find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`${page} has no section "${heading}"`);
  return [...section.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code]) => code).join('');
}

/** Compiles the examples of the operator docs as they stand, in one scope that has their imports. */
export function documentedExamples(): Record<'Site' | 'Backup' | 'BackupV1alpha1', AnyResource> &
  Record<'SiteOperator' | 'SmallOperator' | 'BackupVersions' | 'Permitted', Type<unknown>> {
  const source = [
    // The tutorial names this class of its project without showing it.
    codeUnder('docs/develop/operators.md', 'Read it').replace(/^(?=@Operator)/m, () =>
      read('examples/operator/src/site-webhooks.ts'),
    ),
    ...['Versions', 'Caches', 'Permissions'].map((heading) => codeUnder('docs/reference/operator-api.md', heading)),
    'class Permitted {}',
  ];
  const { code } = transformSync(source.join('').replace(/^(import .*|export )/gm, ''), {
    swcrc: false,
    jsc: {
      parser: { syntax: 'typescript', decorators: true },
      transform: { legacyDecorator: true, decoratorMetadata: true },
      target: 'es2022',
    },
  });
  const scope = { ...framework, Injectable, z, Reflect };
  const result = 'return { Site, SiteOperator, SmallOperator, Backup, BackupV1alpha1, BackupVersions, Permitted };';
  const run = compileFunction(code + result, Object.keys(scope)) as (...values: unknown[]) => never;
  return run(...Object.values(scope));
}
