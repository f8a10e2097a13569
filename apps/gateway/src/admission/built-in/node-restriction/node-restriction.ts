import { type CertificateSigningRequest, type ResourceSlice } from '#api';
import { parseRequest } from '#kinds';
import { type DeepReadonly, goQuote } from '#machinery';
import { nodeNameOf } from '../../../auth/authz/node/node-name';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../../admission';
import { checkNode, type NodeLookup } from './node-object';
import { checkPod, checkPodEviction, checkPodStatus, type Lookup } from './pods';
import { checkClaimStatus } from './claim-status';
import { checkToken, type TokenLookup } from './tokens';

type Check = (node: string, request: AdmissionRequest) => void;

export interface NodeRestrictionDependencies extends Lookup, NodeLookup, TokenLookup {}

/**
 * Restricts node agents to their own node and its pods. The Node authorizer only sees names; this plugin also checks
 * the objects. Rules and texts are upstream's.
 */
export function nodeRestriction(lookup: NodeRestrictionDependencies): AdmissionPlugin {
  const checks: ReadonlyMap<string, Check> = new Map<string, Check>([
    ['/pods', (node, request) => checkPodRequest(node, request, lookup)],
    ['/nodes', (node, request) => checkNode(node, request, lookup)],
    ['/persistentvolumeclaims', checkClaimStatus],
    ['/serviceaccounts', (node, request) => checkToken(node, request, lookup)],
    ['coordination.k8s.io/leases', checkLease],
    ['storage.k8s.io/csinodes', checkCsiNode],
    ['resource.k8s.io/resourceslices', checkResourceSlice],
    ['certificates.k8s.io/certificatesigningrequests', checkSigningRequest],
  ]);
  const check = (request: AdmissionRequest): void => {
    const node = nodeNameOf(request.user);
    if (node === undefined) return;
    if (node === '') throw refusal(request, `could not determine node from user ${goQuote(request.user.name)}`);
    const { group, plural } = request.resource.definition;
    checks.get(`${group}/${plural}`)?.(node, request);
  };
  return {
    name: 'NodeRestriction',
    mutate: check,
    // Mutating admission does not run for deletions.
    validate: (request) => {
      if (request.operation === 'DELETE') check(request);
    },
  };
}

function checkPodRequest(node: string, request: AdmissionRequest, lookup: Lookup): void {
  switch (request.subresource) {
    case '':
      return checkPod(node, request, lookup);
    case 'status':
      return checkPodStatus(node, request);
    case 'eviction':
      return checkPodEviction(node, request, lookup);
    default:
      throw refusal(
        request,
        `unexpected pod subresource ${goQuote(request.subresource)}, only 'status' and 'eviction' are allowed`,
      );
  }
}

function checkLease(node: string, request: AdmissionRequest): void {
  const namespace = 'kube-node-lease';
  if (request.namespace !== namespace) {
    throw refusal(request, `can only access leases in the ${goQuote(namespace)} system namespace`);
  }
  if (request.name !== node) {
    throw refusal(request, 'can only access node lease with the same name as the requesting node');
  }
}

function checkCsiNode(node: string, request: AdmissionRequest): void {
  if (request.name !== node) {
    throw refusal(request, 'can only access CSINode with the same name as the requesting node');
  }
}

function checkResourceSlice(node: string, request: AdmissionRequest): void {
  const { operation } = request;
  if (operation !== 'CREATE' && operation !== 'DELETE') return;
  const slice = (operation === 'CREATE' ? request.object : request.old) as DeepReadonly<ResourceSlice> | undefined;
  if (slice?.spec?.nodeName === node) return;
  const verb = operation === 'CREATE' ? 'create' : 'delete';
  throw refusal(request, `can only ${verb} ResourceSlice with the same NodeName as the requesting node`);
}

const kubeletSigners = ['kubernetes.io/kubelet-serving', 'kubernetes.io/kube-apiserver-client-kubelet'];

/** A node may only request certificates for its own name. */
function checkSigningRequest(node: string, request: AdmissionRequest): void {
  if (request.operation !== 'CREATE') return;
  const { signerName, request: pem } = (request.object as CertificateSigningRequest).spec;
  if (!kubeletSigners.includes(signerName)) return;
  const parsed = parseRequest(pem);
  if (typeof parsed === 'string') throw refusal(request, `unable to parse csr: ${parsed}`);
  if (parsed.commonName !== `system:node:${node}`) {
    throw refusal(request, `can only create a node CSR with CN=system:node:${node}`);
  }
}
