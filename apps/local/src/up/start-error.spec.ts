import { StoreError } from '#store';
import { explainStartError } from './start-error';

const systemError = (fields: Partial<NodeJS.ErrnoException> & { readonly address?: string }): Error =>
  Object.assign(new Error(`${fields.code}: as the system says`), { port: 443 }, fields);
const explain = (error: unknown): unknown => explainStartError(error, { root: '/data' });
const noSpace = 'etcdserver: mvcc: database space exceeded';

it.each([
  [systemError({ code: 'ENOSPC', syscall: 'write' }), 'cannot write to the data directory /data: the disk is full'],
  [
    systemError({ code: 'EDQUOT', syscall: 'write' }),
    'cannot write to the data directory /data: the disk quota is used up',
  ],
  [
    new StoreError('no-space', `${noSpace}: no space for the log`),
    'cannot write to the data directory /data: the disk is full',
  ],
  [
    new StoreError('no-space', noSpace),
    'cannot write to the data directory /data: its disk is full, or the store is at its quota',
  ],
  [
    systemError({ code: 'ENOSPC', syscall: 'open', path: '/data/pki' }),
    'cannot use the data directory /data: the disk is full (/data/pki)',
  ],
  [
    systemError({ code: 'EROFS', syscall: 'open', path: '/data/pki' }),
    'cannot use the data directory /data: the file system is read-only (/data/pki)',
  ],
  [
    systemError({ code: 'EACCES', syscall: 'open', path: '/data/pki' }),
    'cannot use the data directory /data: permission denied (/data/pki)',
  ],
  [
    systemError({ code: 'EACCES', syscall: 'listen', address: '0.0.0.0' }),
    'no permission to listen on port 443; choose one above 1023 with --port',
  ],
])('explains %s', (error, message) => {
  expect(explain(error)).toMatchObject({ name: 'UserError', message, cause: error });
});

it('returns defects unchanged', () => {
  const defect = new TypeError('x is undefined');
  expect(explain(defect)).toBe(defect);
});
