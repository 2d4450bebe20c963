# What is sent for each row on definitions in sections 2 and 8 of extensions.md, by the row's idea.
# An input changes a good definition of foos.e.example by merge patches:
#
#   a        the schema of the root's property a
#   ruled    the schema of the property a of spec
#   rule     the one rule of that schema, which is an integer's unless `ruled` says otherwise
#   root     the schema of the root
#   version  the first version
#   second   a second version, which is a copy of the first with the name v2 and without storage
#   spec     spec; `name` is metadata.name, and `whole` patches the whole definition
#   then     patches that are sent one after the other, of which the last one's answer counts
type missing under items: {a: {type: array, items: {}}}
items is a list of schemas: {a: {type: array, items: [{type: string}]}}
"property type `[string, null]`": {a: {type: [string, "null"]}}
unknown type `text`: {a: {type: text}}
type `null`: {a: {type: "null"}}
additionalProperties and properties together:
  a: {type: object, properties: &b {b: {type: string}}, additionalProperties: {type: string}}
"additionalProperties: false": {a: {type: object, additionalProperties: false}}
"additionalProperties: true": {a: {type: object, additionalProperties: true}}
additionalProperties at the root: {root: {additionalProperties: {type: string}}}
type inside anyOf: {a: {type: string, anyOf: [{type: string}]}}
anyOf of a nested object names a property that properties lack:
  a: {type: object, properties: *b, anyOf: [{properties: {c: {minLength: 1}}}]}
anyOf with `default`: {a: {type: string, anyOf: [{default: x}]}}
oneOf with description: {a: {type: string, oneOf: [{description: x}]}}
allOf nullable: {a: {type: string, allOf: [{nullable: true}]}}
not with additionalProperties: {a: {type: object, not: {additionalProperties: {minLength: 1}}}}
$ref: {a: {$ref: "#/definitions/x"}}
definitions: {root: {definitions: {x: {type: string}}}}
"uniqueItems: true": {a: {type: array, items: {type: string}, uniqueItems: true}}
patternProperties: {a: {type: object, patternProperties: {x: {type: string}}}}
dependencies: {root: {dependencies: {a: [b]}}}
additionalItems: {a: {type: array, items: {type: string}, additionalItems: false}}
id: {root: {id: x}}
unknown keyword `const` (fieldValidation default Warn): {a: {type: string, const: x}}
readOnly keyword: {a: {type: string, readOnly: true}}
pattern not compilable: {a: {type: string, pattern: (}}
pattern with lookahead: {a: {type: string, pattern: "(?=a)"}}
metadata with other than name/generateName:
  root: {properties: {metadata: {type: object, properties: {labels: {type: object}}}}}
metadata.name with a pattern:
  root: {properties: {metadata: {type: object, properties: {name: {type: string, pattern: ^a}}}}}
metadata type string: {root: {properties: {metadata: {type: string}}}}
apiVersion type integer: {root: {properties: {apiVersion: {type: integer}}}}
kind with pattern: {root: {properties: {kind: {type: string, pattern: ^F}}}}
embedded resource without type object: {a: {type: string, x-kubernetes-embedded-resource: true}}
embedded resource without properties or preserve-unknown-fields:
  a: {type: object, x-kubernetes-embedded-resource: true}
int-or-string together with type: {a: {type: string, x-kubernetes-int-or-string: true}}
int-or-string with anyOf integer/string (the usual form):
  a: {x-kubernetes-int-or-string: true, anyOf: [{type: integer}, {type: string}]}
int-or-string with anyOf in the other order:
  a: {x-kubernetes-int-or-string: true, anyOf: [{type: string}, {type: integer}]}
"preserve-unknown-fields: false": {a: {type: object, x-kubernetes-preserve-unknown-fields: false}}
preserve-unknown-fields on a string: {a: {type: string, x-kubernetes-preserve-unknown-fields: true}}
preserve-unknown-fields without type: {a: {x-kubernetes-preserve-unknown-fields: true}}
list-type `bag`: {a: {type: array, items: {type: string}, x-kubernetes-list-type: bag}}
list-type on an object: {a: {type: object, x-kubernetes-list-type: atomic}}
list-type map with scalar items:
  a:
    <<: &keyed {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [b]}
    items: {type: string}
list-map-keys without list-type:
  a:
    type: array
    x-kubernetes-list-map-keys: [b]
    items: &item {type: object, properties: *b, required: [b]}
list-map key not a property: {a: {<<: *keyed, x-kubernetes-list-map-keys: [c], items: *item}}
list-map key neither required nor defaulted: {a: {<<: *keyed, items: {type: object, properties: *b}}}
list-map key of type object: {a: {<<: *keyed, items: {<<: *item, properties: {b: {type: object}}}}}
list-map keys twice the same: {a: {<<: *keyed, x-kubernetes-list-map-keys: [b, b], items: *item}}
set of objects (not atomic): {a: {<<: &set {type: array, x-kubernetes-list-type: set}, items: *item}}
set of atomic objects: {a: {<<: *set, items: {<<: *item, x-kubernetes-map-type: atomic}}}
set with nullable items: {a: {<<: *set, items: {type: string, nullable: true}}}
map-type `x`: {a: {type: object, x-kubernetes-map-type: x}}
map-type on an array: {a: {type: array, items: {type: string}, x-kubernetes-map-type: atomic}}
default of wrong type: {a: {type: string, default: 1}}
default breaks maxLength: {a: {type: string, maxLength: 1, default: ab}}
default has an unknown field: {a: {type: object, properties: *b, default: {c: x}}}
default at the root: {root: {default: {}}}
default null, not nullable: {a: {type: string, default: null}}
default under metadata:
  root: {properties: {metadata: {type: object, properties: {name: {type: string, default: x}}}}}
default not in enum: {a: {type: string, enum: [a, b], default: c}}
enum value of another type: {a: {type: string, enum: [a, 1]}}
enum duplicates: {a: {type: string, enum: [a, a]}}
format unknown `blue`: {a: {type: string, format: blue}}
minLength negative: {a: {type: string, minLength: -1}}
minimum greater than maximum: {a: {type: integer, minimum: 5, maximum: 1}}
required names an unknown property: {a: {type: object, required: [c]}}
nullable at the root: {root: {nullable: true}}
x-kubernetes-preserve-unknown-fields at the root: {root: {x-kubernetes-preserve-unknown-fields: true}}
schema {} (no type): {root: {type: null}}
the same at the root: {root: {anyOf: [{properties: {c: {minLength: 1}}}]}}
unknown schema keyword, fieldValidation=Strict:
  {a: {type: string, const: x}, query: "?fieldValidation=Strict"}
x-kubernetes-preserve-unknown-fields with int-or-string:
  a: {x-kubernetes-int-or-string: true, x-kubernetes-preserve-unknown-fields: true}

"spec.preserveUnknownFields: true": {spec: {preserveUnknownFields: true}}
group without dot `example`: {name: foos.example, spec: {group: example}}
group empty: {name: foos., spec: {group: ""}}
group upper case: {name: foos.E.example, spec: {group: E.example}}
kind lower case `foo`: {spec: {names: {kind: foo}}}
kind with dash: {spec: {names: {kind: Fo-o}}}
listKind equals kind: {spec: {names: {listKind: Foo}}}
singular with upper case: {spec: {names: {singular: Foo}}}
shortName with upper case: {spec: {names: {shortNames: [FO]}}}
category with upper case: {spec: {names: {categories: [All]}}}
plural with upper case: {spec: {names: {plural: Foos}}}
no versions: {spec: {versions: []}}
version name `1`: {version: {name: "1"}}
version name `V1`: {version: {name: V1}}
two versions of one name: {second: {name: v1}}
two storage versions: {second: {storage: true}}
no version served: {version: {served: false}}
deprecationWarning without deprecated: {version: {deprecationWarning: x}}
deprecationWarning over 256 characters: {version: {deprecated: true, deprecationWarning: x×257}}
conversion strategy Bad: {spec: {conversion: {strategy: Bad}}}
conversion Webhook without webhook: {spec: {conversion: {strategy: Webhook}}}
conversion Webhook without conversionReviewVersions:
  spec:
    conversion: {strategy: Webhook, webhook: &hook {clientConfig: {service: {name: s, namespace: d}}}}
conversion None with webhook:
  spec: {conversion: {strategy: None, webhook: {<<: *hook, conversionReviewVersions: [v1]}}}
conversionReviewVersions only unknown ones:
  spec: {conversion: {strategy: Webhook, webhook: {<<: *hook, conversionReviewVersions: [v9]}}}
two versions with unlike schemas, the second with an untyped property:
  second: {schema: {openAPIV3Schema: {properties: {a: {}}}}}
two versions with the same bad schema: {a: {}, second: {}}
two versions, second with a bad column:
  second: {additionalPrinterColumns: [{<<: &column {name: C, type: string, jsonPath: .a}, type: text}]}
apiextensions.k8s.io/v1beta1 path:
  path: /apis/apiextensions.k8s.io/v1beta1/customresourcedefinitions
apiVersion v1beta1 in a body to the v1 path: {whole: {apiVersion: apiextensions.k8s.io/v1beta1}}
"CRD update: storedVersions emptied": {then: [{status: {storedVersions: []}}]}
"CRD update: names.plural": {then: [{spec: {names: {plural: chgx}}}]}
"CRD update: group": {then: [{spec: {group: x.example}}]}
"CRD update: storage version not served any more":
  then:
    - spec:
        versions:
          - &v1 {name: v1, served: false, storage: true, schema: {openAPIV3Schema: {type: object}}}
removing a version that is in status.storedVersions:
  then:
    - spec: {versions: [{<<: *v1, storage: false}, {<<: *v1, name: v2}]}
    - spec: {versions: [{<<: *v1, name: v2}]}
api-approved annotation `soon`:
  name: foos.x.k8s.io
  spec: {group: x.k8s.io}
  whole: {metadata: {annotations: {api-approved.kubernetes.io: soon}}}

scale without specReplicasPath: {version: {subresources: {scale: {statusReplicasPath: .status.n}}}}
scale without statusReplicasPath: {version: {subresources: {scale: {specReplicasPath: .spec.n}}}}
scale specReplicasPath not under .spec:
  version:
    subresources:
      scale:
        <<: &scale {specReplicasPath: .spec.n, statusReplicasPath: .status.n}
        specReplicasPath: .status.replicas
scale statusReplicasPath not under .status:
  version: {subresources: {scale: {<<: *scale, statusReplicasPath: .spec.replicas}}}
scale labelSelectorPath `.foo.x`:
  version: {subresources: {scale: {<<: *scale, labelSelectorPath: .foo.x}}}
scale path with array notation:
  version: {subresources: {scale: {<<: *scale, specReplicasPath: ".spec.l[0]"}}}
scale path without dot:
  version: {subresources: {scale: {<<: *scale, specReplicasPath: spec.replicas}}}
status subresource, no status in the schema: {version: {subresources: {status: {}}}}
column type `text`: {version: {additionalPrinterColumns: [{<<: *column, type: text}]}}
column without jsonPath: {version: {additionalPrinterColumns: [{name: C, type: string}]}}
column without name: {version: {additionalPrinterColumns: [{type: string, jsonPath: .a}]}}
column jsonPath without leading dot:
  version: {additionalPrinterColumns: [{<<: *column, jsonPath: spec.color}]}
"column jsonPath broken `.a[`": {version: {additionalPrinterColumns: [{<<: *column, jsonPath: ".a["}]}}
"column jsonPath `{.a}`": {version: {additionalPrinterColumns: [{<<: *column, jsonPath: "{.a}"}]}}
column format `blue`: {version: {additionalPrinterColumns: [{<<: *column, format: blue}]}}
column of type date: {version: {additionalPrinterColumns: [{<<: *column, type: date}]}}
selectable field ok:
  root: &fields
    properties:
      spec:
        type: object
        properties:
          color: {type: string}
          o: {type: object}
          f: {type: number}
          l: {type: array, items: {type: string}}
          m: {type: object, additionalProperties: {type: string}}
  version: {selectableFields: [{jsonPath: .spec.color}]}
selectable field not in the schema: {root: *fields, version: {selectableFields: [{jsonPath: .spec.nope}]}}
selectable field of type object: {root: *fields, version: {selectableFields: [{jsonPath: .spec.o}]}}
selectable field of type number: {root: *fields, version: {selectableFields: [{jsonPath: .spec.f}]}}
selectable field with array index:
  {root: *fields, version: {selectableFields: [{jsonPath: ".spec.l[0]"}]}}
selectable field under metadata:
  {root: *fields, version: {selectableFields: [{jsonPath: .metadata.name}]}}
selectable field twice:
  {root: *fields, version: {selectableFields: [{jsonPath: .spec.color}, {jsonPath: .spec.color}]}}
selectable field empty path: {root: *fields, version: {selectableFields: [{jsonPath: ""}]}}
"selectable fields: nine":
  root: *fields
  version:
    selectableFields:
      [{jsonPath: .spec.m.a}, {jsonPath: .spec.m.b}, {jsonPath: .spec.m.c}, {jsonPath: .spec.m.d},
       {jsonPath: .spec.m.e}, {jsonPath: .spec.m.f}, {jsonPath: .spec.m.g}, {jsonPath: .spec.m.h},
       {jsonPath: .spec.m.i}]

"`self.foo > 1` on an integer": {rule: {rule: self.foo > 1}}
'`self > "a"`': {rule: {rule: self > "a"}}
"`self + 1` (not bool)": {rule: {rule: self + 1}}
unknown name `object`: {rule: {rule: object == 1}}
unknown function `foo(self)`: {rule: {rule: foo(self)}}
rule empty: {rule: {rule: ""}}
rule only blanks: {rule: {rule: "  "}}
unknown property:
  ruled: &object
    type: object
    properties:
      b: {type: array, items: {type: integer}}
      a-b: {type: integer}
      int: {type: integer}
      if: {type: integer}
      namespace: {type: integer}
  rule: {rule: self.c == 1}
has() on an undeclared property: {ruled: *object, rule: {rule: has(self.c)}}
property that needs escaping, unescaped: {ruled: *object, rule: {rule: self.namespace == 1}}
messageExpression not a string: {rule: {rule: self > 1, messageExpression: self}}
messageExpression does not compile: {rule: {rule: self > 1, messageExpression: foo}}
messageExpression blank: {rule: {rule: self > 1, messageExpression: " "}}
message with newline: {rule: {rule: self > 1, message: "a\nb"}}
message blank: {rule: {rule: self > 1, message: " "}}
message over 2048: {rule: {rule: self > 1, message: m×2049}}
rule with newline and no message: {rule: {rule: "self >\n1"}}
reason unknown: {rule: {rule: self > 1, reason: Bad}}
fieldPath missing field: {ruled: *object, rule: {rule: "true", fieldPath: .c}}
fieldPath without dot: {ruled: *object, rule: {rule: "true", fieldPath: b}}
fieldPath with index: {ruled: *object, rule: {rule: "true", fieldPath: ".b[0]"}}
optionalOldSelf without oldSelf: {rule: {rule: self > 1, optionalOldSelf: true}}
"optionalOldSelf: oldSelf used as a plain value": {rule: {rule: self > oldSelf, optionalOldSelf: true}}
oldSelf inside items of an atomic list:
  ruled: {type: array, items: {type: integer, x-kubernetes-validations: &same [{rule: self == oldSelf}]}}
oldSelf in a map-list item (allowed):
  ruled: {<<: *keyed, items: {<<: *item, x-kubernetes-validations: *same}}
rule in anyOf: {ruled: {type: integer, anyOf: [{x-kubernetes-validations: [{rule: self > 1}]}]}}
rule on a field under preserve-unknown-fields:
  {ruled: {type: object, x-kubernetes-preserve-unknown-fields: true}, rule: {rule: has(self.x)}}
bad regex literal: {ruled: {type: string}, rule: {rule: "self.matches('(')"}}
bad duration literal: {rule: {rule: "duration('1x') > duration('1s')"}}
bad timestamp literal: {rule: {rule: "timestamp('x') > timestamp('2020-01-01T00:00:00Z')"}}
'mixed list literal `[1, "a"]`': {rule: {rule: 'self in [1, "a"]'}}
oldSelf in messageExpression, not in the rule:
  rule: {rule: self > 1, messageExpression: "'was %d'.format([oldSelf])"}
"`self.int`": {ruled: *object, rule: {rule: self.int > 1}}
"`self.__namespace__`": {ruled: *object, rule: {rule: self.__namespace__ > 1}}
"`self.if`": {ruled: *object, rule: {rule: self.if > 1}}
"`self.a-b`": {ruled: *object, rule: {rule: self.a-b > 1}}
"`self['a-b']`": {ruled: *object, rule: {rule: "self['a-b'] > 1"}}
"`self.`a-b``": {ruled: *object, rule: {rule: "self.`a-b` > 1"}}
two-variable all:
  ruled: &integers {type: array, items: {type: integer}}
  rule: {rule: "self.all(i, x, x > i)"}
"root rule: `self.metadata.labels`":
  root: {x-kubernetes-validations: [{rule: has(self.metadata.labels)}]}
"root rule: `self.kind`": {root: {x-kubernetes-validations: [{rule: self.kind == 'Foo'}]}}
"root rule: `self.metadata.namespace`":
  root: {x-kubernetes-validations: [{rule: self.metadata.namespace == 'x'}]}

"cost: contains() on strings of up to 300 in a list of up to 200000":
  ruled:
    type: array
    maxItems: 200000
    items: &searched {type: string, maxLength: 300, x-kubernetes-validations: [{rule: self.contains('a')}]}
60 such lists of up to 100000 (each fits alone):
  {ruled: {type: array, maxItems: 100000, items: *searched}, copies: 60}
"cost: nested list of strings without bounds":
  ruled: {type: array, items: &strings {type: array, items: {type: string}}}
  rule: {rule: "self.all(l, l.all(x, x.contains('a')))"}
"cost: matches over an unbounded string list":
  {ruled: *strings, rule: {rule: "self.all(x, x.matches('^a+$'))"}}
"cost: all(x, x > 1) on an unbounded integer list": {ruled: *integers, rule: {rule: "self.all(x, x > 1)"}}
"cost: the same with map and exists nested":
  {ruled: *integers, rule: {rule: "self.map(x, x + 1).all(x, self.exists(y, y > x))"}}
