import { defaulted, problemsOf, updateProblemsOf } from '../common/strategy.fixture';
import { customResourceDefinitions } from './custom-resource-definitions';

const schema = { openAPIV3Schema: { type: 'object' } };
const version = { name: 'v1', served: true, storage: true, schema };
const names = { plural: 'widgets', kind: 'Widget' };
const crd = (spec: object, name = 'widgets.example.com'): object => ({
  metadata: { name },
  spec: { group: 'example.com', scope: 'Namespaced', names, versions: [version], ...spec },
});
const label = expect.stringContaining('a DNS-1035 label must consist of') as string;

describe('validation of CRDs', () => {
  it.each<[string, object, string[]]>([
    ['a valid definition', crd({}), []],
    [
      'another name',
      crd({}, 'gadgets.example.com'),
      ['metadata.name: Invalid value: "gadgets.example.com": must be spec.names.plural+"."+spec.group'],
    ],
    [
      'no versions',
      crd({ versions: [] }),
      [
        'spec.versions: Invalid value: []: must have exactly one version marked as storage version',
        'status.storedVersions: Invalid value: null: must have at least one stored version',
      ],
    ],
    [
      'no schema',
      crd({ versions: [{ ...version, schema: undefined }] }),
      ['spec.versions[0].schema.openAPIV3Schema: Required value'],
    ],
    ['an invalid version name', crd({ versions: [{ ...version, name: 'Bad' }] }), [label, label]],
    [
      'an unknown scope',
      crd({ scope: 'Odd' }),
      ['spec.scope: Unsupported value: "Odd": supported values: "Cluster", "Namespaced"'],
    ],
    [
      'a webhook without its parts',
      crd({ conversion: { strategy: 'Webhook' } }),
      [
        'spec.conversion.webhookClientConfig: Required value: required when strategy is set to Webhook',
        'spec.conversion.conversionReviewVersions: Required value',
      ],
    ],
    [
      'a webhook client without webhook conversion',
      crd({ conversion: { strategy: 'None', webhook: { clientConfig: { url: 'https://x' } } } }),
      ['spec.conversion.webhookClientConfig: Forbidden: should not be set when strategy is not set to Webhook'],
    ],
    [
      'an invalid schema in one of several versions',
      crd({
        versions: [
          version,
          { ...version, name: 'v2', storage: false, schema: { openAPIV3Schema: { type: 'string' } } },
        ],
      }),
      ['spec.versions[1].schema.openAPIV3Schema.type: Invalid value: "string": must be object at the root'],
    ],
    [
      'a warning for a version that is not deprecated',
      crd({ versions: [{ ...version, deprecationWarning: 'old' }] }),
      ['spec.versions[0].deprecationWarning: Invalid value: "old": can only be set for deprecated versions'],
    ],
    [
      'an unknown column type',
      crd({ versions: [{ ...version, additionalPrinterColumns: [{ name: 'A', type: 'x', jsonPath: 'a' }] }] }),
      [
        'spec.additionalPrinterColumns[0].type: Invalid value: "x": must be one of boolean,date,integer,number,string',
        'spec.additionalPrinterColumns[0].JSONPath: Invalid value: "a": must be a simple json path starting with .',
      ],
    ],
    [
      'replicas outside of spec',
      crd({
        versions: [
          { ...version, subresources: { scale: { specReplicasPath: '.a', statusReplicasPath: '.status.replicas' } } },
        ],
      }),
      ['spec.subresources.scale.specReplicasPath: Invalid value: ".a": should be a json path under .spec'],
    ],
    [
      'an unknown selectable field',
      crd({ versions: [{ ...version, selectableFields: [{ jsonPath: '.spec.a' }] }] }),
      [
        'spec.selectableFields[0].jsonPath: Invalid value: ".spec.a": is an invalid path: does not refer to a valid field',
      ],
    ],
    [
      'a protected group without approval',
      crd({ group: 'x.k8s.io' }, 'widgets.x.k8s.io'),
      [
        'metadata.annotations[api-approved.kubernetes.io]: Required value: protected groups must have approval annotation "api-approved.kubernetes.io", see https://github.com/kubernetes/enhancements/pull/1111',
      ],
    ],
  ])('%s', (_name, body, problems) => expect(problemsOf(customResourceDefinitions, body)).toEqual(problems));

  it('shows versions as upstream holds them', () => {
    const [problem] = problemsOf(customResourceDefinitions, crd({ versions: [{ ...version, storage: false }] }));
    expect(problem).toContain(
      '[{"Name":"v1","Served":true,"Storage":false,"Deprecated":false,"DeprecationWarning":null,"Schema":null,',
    );
  });

  const stored = (established: string): object => ({
    ...crd({}),
    status: { storedVersions: ['v1'], conditions: [{ type: 'Established', status: established }] },
  });
  const updated = (spec: object, established = 'True'): string[] =>
    updateProblemsOf(customResourceDefinitions, stored(established), { ...stored(established), ...crd(spec) });

  it('keeps the scope and the kind once the CRD is established', () => {
    const change = { scope: 'Cluster', names: { ...names, kind: 'Gadget' } };
    expect(updated(change, 'False')).toEqual([]);
    expect(updated(change)).toEqual([
      'spec.scope: Invalid value: "Cluster": field is immutable',
      'spec.names.kind: Invalid value: "Gadget": field is immutable',
    ]);
  });

  it('keeps a version in which objects may be stored', () => {
    expect(updated({ versions: [{ ...version, name: 'v2' }] })).toContainEqual(
      expect.stringContaining('status.storedVersions[0]: Invalid value: "v1": missing from spec.versions'),
    );
  });

  const withField = (field: object): object =>
    crd({
      versions: [{ ...version, schema: { openAPIV3Schema: { type: 'object', properties: { a: field } } } }],
    });
  const nested = (depth: number): object =>
    depth === 0 ? { type: 'string' } : { type: 'array', items: nested(depth - 1) };
  const list = { type: 'array', items: { type: 'string', nullable: true } };

  it.each<[string, object, string]>([
    ['a default of another type', { type: 'string', default: 1 }, 'must be of type string'],
    ['a default with unknown fields', { type: 'object', default: { b: 1 } }, 'must not have unknown fields'],
    [
      'a default that breaks a rule',
      { type: 'integer', default: 1, 'x-kubernetes-validations': [{ rule: 'self > 1' }] },
      'failed rule',
    ],
    ['an invalid pattern', { type: 'string', pattern: '[z-a]' }, 'invalid character class range'],
    ['a huge pattern', { type: 'string', pattern: 'a{1000}'.repeat(100) }, 'expression too large'],
    ['nullable items of a set', { ...list, 'x-kubernetes-list-type': 'set' }, 'cannot be nullable'],
    [
      'null as a schema below items',
      { type: 'array', items: { type: 'object', properties: { b: null } } },
      'must not be empty',
    ],
    ['$schema', { type: 'string', $schema: 'x' }, "'schema' is not supported"],
    ['deep nesting', nested(300), 'must not be nested more than 200 levels'],
  ])('refuses %s', (_name, field, problem) => {
    expect(problemsOf(customResourceDefinitions, withField(field))).toEqual([expect.stringContaining(problem)]);
  });

  it('warns about a format that has no effect', () => {
    const crd = defaulted(customResourceDefinitions, withField({ type: 'string', format: 'colour' }));
    expect(customResourceDefinitions.warningsOnCreate?.(crd)).toEqual(['unrecognized format "colour"']);
    expect(customResourceDefinitions.warningsOnUpdate?.(crd, crd)).toEqual([]);
  });
});
