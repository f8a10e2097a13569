export const protobufMediaType = 'application/vnd.kubernetes.protobuf';

/** Media types of objects, as 415 and 406 responses list them. Custom resources have no Protobuf message. */
export const knownMediaTypes = ['application/json', 'application/yaml', protobufMediaType];
