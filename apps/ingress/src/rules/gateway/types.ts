// The parts of the Gateway API v1 that have effect. Its kinds are CRDs, so `#api` has no types for them.
import { type KubernetesObject } from '#machinery';

export const gatewayGroup = 'gateway.networking.k8s.io';

export interface Condition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
  readonly lastTransitionTime?: string;
}

export interface GatewayClass extends KubernetesObject {
  spec: { controllerName: string; parametersRef?: ObjectReference };
  status?: { conditions?: Condition[] };
}

export interface ObjectReference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface NamespaceSelection {
  readonly from?: string;
  readonly selector?: object;
}

export interface GatewayListener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: {
    readonly mode?: string;
    readonly certificateRefs?: readonly ObjectReference[];
    readonly options?: object;
  };
  readonly allowedRoutes?: {
    readonly namespaces?: NamespaceSelection;
    readonly kinds?: readonly { readonly group?: string; readonly kind: string }[];
  };
}

/** What clients have to present. */
export interface FrontendTls {
  readonly validation?: { readonly caCertificateRefs: readonly ObjectReference[]; readonly mode?: string };
}

export interface Gateway extends KubernetesObject {
  spec: {
    gatewayClassName: string;
    listeners: GatewayListener[];
    allowedListeners?: { readonly namespaces?: NamespaceSelection };
    tls?: {
      readonly backend?: { readonly clientCertificateRef?: ObjectReference };
      readonly frontend?: {
        readonly default?: FrontendTls;
        readonly perPort?: readonly { readonly port: number; readonly tls: FrontendTls }[];
      };
    };
    addresses?: { readonly type?: string; readonly value?: string }[];
    infrastructure?: {
      readonly parametersRef?: ObjectReference;
      readonly labels?: object;
      readonly annotations?: object;
    };
    defaultScope?: string;
  };
  status?: { addresses?: { readonly value: string }[] };
}

/** Additional listeners for a Gateway. */
export interface ListenerSet extends KubernetesObject {
  spec: { parentRef: ObjectReference; listeners: GatewayListener[] };
}

export interface ParentReference extends ObjectReference {
  readonly sectionName?: string;
  readonly port?: number;
}

export interface BackendReference extends ObjectReference {
  readonly port?: number;
  readonly weight?: number;
  readonly filters?: readonly RouteFilter[];
}

export interface NamedValue {
  readonly type?: string;
  readonly name: string;
  readonly value: string;
}

interface HeaderModifier {
  readonly set?: readonly NamedValue[];
  readonly add?: readonly NamedValue[];
  readonly remove?: readonly string[];
}

export interface PathModifier {
  readonly type: string;
  readonly replaceFullPath?: string;
  readonly replacePrefixMatch?: string;
}

export interface RouteFilter {
  readonly type: string;
  readonly requestHeaderModifier?: HeaderModifier;
  readonly responseHeaderModifier?: HeaderModifier;
  readonly requestRedirect?: {
    readonly scheme?: string;
    readonly hostname?: string;
    readonly port?: number;
    readonly path?: PathModifier;
    readonly statusCode?: number;
  };
  readonly urlRewrite?: { readonly hostname?: string; readonly path?: PathModifier };
  readonly requestMirror?: {
    readonly backendRef: BackendReference;
    readonly percent?: number;
    readonly fraction?: { readonly numerator: number; readonly denominator?: number };
  };
  readonly cors?: {
    readonly allowOrigins?: readonly string[];
    readonly allowMethods?: readonly string[];
    readonly allowHeaders?: readonly string[];
    readonly exposeHeaders?: readonly string[];
    readonly allowCredentials?: boolean;
    readonly maxAge?: number;
  };
}

export interface HttpMatch {
  readonly path?: { readonly type?: string; readonly value?: string };
  readonly method?: string;
  readonly headers?: readonly NamedValue[];
  readonly queryParams?: readonly NamedValue[];
}

export interface GrpcMatch {
  readonly method?: { readonly type?: string; readonly service?: string; readonly method?: string };
  readonly headers?: readonly NamedValue[];
}

interface RouteRule<Match> {
  readonly matches?: readonly Match[];
  readonly filters?: readonly RouteFilter[];
  readonly backendRefs?: readonly BackendReference[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
}

export interface ParentStatus {
  readonly parentRef: ParentReference;
  readonly controllerName: string;
  readonly conditions: readonly Condition[];
}

interface AnyRoute<Match> extends KubernetesObject {
  spec: { parentRefs?: ParentReference[]; hostnames?: string[]; rules?: RouteRule<Match>[] };
  status?: { parents?: ParentStatus[] };
}

/** Of any kind. The rules of TCPRoutes, TLSRoutes and UDPRoutes have backends only. */
export type RouteObject = AnyRoute<object>;

export interface AncestorStatus {
  readonly ancestorRef: ParentReference;
  readonly controllerName: string;
  readonly conditions: readonly Condition[];
}

export interface BackendTlsPolicy extends KubernetesObject {
  spec: {
    targetRefs: (ObjectReference & { readonly sectionName?: string })[];
    options?: object;
    validation: {
      caCertificateRefs?: ObjectReference[];
      wellKnownCACertificates?: string;
      hostname: string;
      subjectAltNames?: { readonly type: string; readonly hostname?: string; readonly uri?: string }[];
    };
  };
  status?: { ancestors?: AncestorStatus[] };
}

export interface ReferenceGrant extends KubernetesObject {
  spec: {
    from: { group: string; kind: string; namespace: string }[];
    to: { group: string; kind: string; name?: string }[];
  };
}
