/**
 * `'deployment/web'`, or an object. The default for `apiVersion` is the first group with the kind, for `namespace` it is
 * `default`.
 */
export type ObjectRef =
  | string
  | { readonly apiVersion?: string; readonly kind: string; readonly namespace?: string; readonly name: string };
