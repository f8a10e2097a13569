import path from 'node:path';
import { makePrivateDirectory, readPrivateFile, writeFileAtomically } from '#host';
import { type BusOperator, createBusOperator } from './bus-operator';

/**
 * Loads or creates the bus's authority: `operator.jwt`, `account.jwt` and the secret `account.seed`. If only some of the files
 * exist it rejects with an error that names the missing one, because a new account would invalidate all existing credentials.
 */
export async function ensureBusOperator(directory: string, name = 'nestor'): Promise<BusOperator> {
  await makePrivateDirectory(directory);
  const files = {
    operatorJwt: path.join(directory, 'operator.jwt'),
    accountJwt: path.join(directory, 'account.jwt'),
    // Written last: this file marks the operator as complete.
    accountSeed: path.join(directory, 'account.seed'),
  };
  const accountSeed = await readPrivateFile(files.accountSeed);
  if (accountSeed !== undefined) {
    const operatorJwt = await existing(files.operatorJwt);
    const accountJwt = await existing(files.accountJwt);
    return { operatorJwt, accountJwt, account: await subjectOf(files.accountJwt, accountJwt), accountSeed };
  }
  const operator = await createBusOperator(name);
  for (const part of ['operatorJwt', 'accountJwt', 'accountSeed'] as const) {
    await writeFileAtomically(files[part], operator[part]);
  }
  return operator;
}

async function existing(file: string): Promise<string> {
  const contents = await readPrivateFile(file);
  if (contents === undefined) throw new Error(`${file} is missing`);
  return contents;
}

async function subjectOf(file: string, jwt: string): Promise<string> {
  const { decode } = await import('@nats-io/jwt');
  try {
    return decode(jwt).sub;
  } catch (cause) {
    throw new Error(`${file} is damaged`, { cause });
  }
}
