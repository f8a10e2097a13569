// Generates src/generated from proto in libs/protocols/etcd and libs/protocols/csi. There is one TypeScript file per `.proto` file, with an interface
// and a codec for each message, and with the services as data. In libs/protocols/etcd, fields.ts describes the messages as data. buf parses
// the files and ts-proto writes the code; neither uses the network.
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { generateFields } from './fields.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '../..');

const templateFor = (output) => ({
  version: 'v2',
  plugins: [
    {
      local: [process.execPath, join(root, 'node_modules/ts-proto/protoc-gen-ts_proto')],
      out: output,
      opt: [
        'esModuleInterop=true',
        // Exact, and faster than ts-proto's `number`, which converts through text.
        'forceLong=bigint',
        'oneof=unions',
        'outputServices=generic-definitions',
        'outputJsonMethods=false',
        'outputIndex=false',
        'exportCommonSymbols=false',
        'useExactTypes=false',
        'addUnrecognizedEnum=false',
        'removeEnumPrefix=true',
      ],
    },
  ],
});

for (const library of ['libs/protocols/etcd', 'libs/protocols/csi']) {
  const output = join(root, library, 'src/generated');
  rmSync(output, { recursive: true, force: true });
  const buf = join(root, 'node_modules/@bufbuild/buf/bin/buf');
  const template = JSON.stringify(templateFor(output));
  const args = [buf, 'generate', `${library}/proto`, '--template', template];
  const { status, error } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (error) throw error;
  if (status !== 0) process.exit(status ?? 1);
}
generateFields(root, join(root, 'libs/protocols/etcd/src/generated'));
