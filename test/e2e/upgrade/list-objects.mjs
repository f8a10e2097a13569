// Prints the objects that somebody made with kubectl, and everything in their namespace, as a JSON array.
//
//   KUBECONFIG=… node test/e2e/upgrade/list-objects.mjs [KUBECTL]
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';

const NAMESPACE = 'shop';
/** Longer strings are replaced by their digest. */
const LONGEST = 1000;
/** Kinds whose objects the cluster makes from others, or from time to time. */
const DERIVED = /^(events|leases|componentstatuses|endpoints|endpointslices)\b/;

const kubectl = (...args) =>
  execFileSync(process.argv[2] ?? 'kubectl', args, { encoding: 'utf8', maxBuffer: 64 << 20 });
const key = ({ kind, metadata }) => `${kind} ${metadata.namespace ?? ''}/${metadata.name}`;
const isMadeByUser = ({ metadata }) =>
  metadata.namespace === NAMESPACE || metadata.managedFields?.some(({ manager }) => manager.startsWith('kubectl'));
const digest = (_name, value) =>
  typeof value === 'string' && value.length > LONGEST
    ? `${value.length} characters, SHA-256 ${createHash('sha256').update(value).digest('hex')}`
    : value;

const kinds = kubectl('api-resources', '--verbs=list', '--output=name')
  .trim()
  .split('\n')
  .filter((kind) => !DERIVED.test(kind));
const list = kubectl('get', kinds.join(','), '--all-namespaces', '--show-managed-fields', '--output=json');
const objects = JSON.parse(list).items.filter(isMadeByUser);
objects.sort((a, b) => (key(a) < key(b) ? -1 : 1));
process.stdout.write(`${JSON.stringify(objects, digest, 2)}\n`);
