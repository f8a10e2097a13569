import { goFieldsOf, jsonFieldsOf } from './go-fields';
import { allSchemas } from './schemas';

/** Types without a Protobuf message upstream. */
const jsonOnly = new Set(['io.k8s.apimachinery.pkg.version.Info']);

describe('markers about fields in Go', () => {
  it('exist for every field of every schema', () => {
    const missing = [...allSchemas().values()].flatMap(({ name, fields }) => {
      const known = new Set(['apiVersion', 'kind', ...jsonFieldsOf(name).keys()]);
      return jsonOnly.has(name)
        ? []
        : Object.keys(fields)
            .filter((field) => !known.has(field))
            .map((field) => `${name}.${field}`);
    });
    expect(missing).toEqual([]);
  });

  it('have Protobuf numbers that are unique in a message', () => {
    for (const name of allSchemas().keys()) {
      const numbers = goFieldsOf(name).map(({ number }) => number);
      expect(new Set(numbers).size).toBe(numbers.length);
    }
  });

  it.each<[string, string, object]>([
    ['core.v1.Pod', 'metadata', { embedded: true }],
    ['core.v1.PodSpec', 'securityContext', {}],
    ['core.v1.EnvVar', 'value', { omitZero: true }],
    ['core.v1.NodeCondition', 'lastHeartbeatTime', { written: true }],
    ['core.v1.TypedLocalObjectReference', 'apiGroup', {}],
    ['authentication.v1.TokenRequestSpec', 'boundObjectRef', { written: true }],
    ['core.v1.SecretKeySelector', 'name', { omitZero: true }],
    ['apps.v1.DeploymentSpec', 'replicas', {}],
    ['apps.v1.DeploymentStrategy', 'type', { omitZero: true }],
    ['autoscaling.v2.ContainerResourceMetricSource', 'target', { embedded: true, required: true }],
    ['rbac.v1.Role', 'rules', { written: true }],
    [
      'admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec',
      'validationActions',
      { omitEmpty: true, required: true },
    ],
  ])('say how %s.%s is written if it is not set', (kind, name, expected) => {
    const field = allSchemas().get(`io.k8s.api.${kind}`)?.fields[name];
    const { embedded, written, omitEmpty, omitZero, required } = field ?? {};
    expect(JSON.parse(JSON.stringify({ embedded, written, omitEmpty, omitZero, required }))).toEqual(expected);
  });
});
