import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { convert } from './convert';

const directory = mkdtempSync(join(tmpdir(), 'nestor-options-'));
afterAll(() => rmSync(directory, { recursive: true }));

function convertFile(content: object): Promise<void> {
  const file = join(directory, 'compose.yaml');
  writeFileSync(file, JSON.stringify(content));
  return convert([], { file: [file], format: 'yaml', output: join(directory, 'output') });
}

it('prints one line for a warning that several services have', async () => {
  const printed = jest.spyOn(console, 'error').mockImplementation(() => undefined);
  const service = { image: 'app', restart: 'always', ulimits: { nofile: 1 } };
  await convertFile({ services: { a: service, b: service, c: service } });
  expect(printed.mock.calls).toEqual([[expect.stringMatching(/services.a.ulimits has no effect.*\(also: b, c\)$/)]]);
});

it('names all missing variables, files and definitions at once', async () => {
  const web = {
    image: '${NO_IMAGE:?}',
    ports: ['${NO_PORT:?}:80'],
    env_file: 'web.env',
    volumes: ['data:/data'],
    secrets: ['key'],
  };
  await expect(convertFile({ services: { web }, secrets: { key: { file: 'key.pem' } } })).rejects.toThrow(
    /NO_IMAGE.*\n.*NO_PORT.*\n.*web.env.*\n.*data is not defined.*\n.*key.pem/,
  );
});
