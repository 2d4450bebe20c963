# The properties of spec against which the rows on objects in section 8 of extensions.md are sent,
# and what is sent for the rows whose idea does not end in their input. `before` is the spec that an
# update replaces, and a number under `lists` stands for a list of so many ones.
properties:
  plain: {type: integer, x-kubernetes-validations: [&small {rule: self < 10}]}
  msg: {type: integer, x-kubernetes-validations: [{<<: *small, message: must be under 10}]}
  mex:
    type: integer
    x-kubernetes-validations: [{<<: *small, messageExpression: '"got %d, want under 10".format([self])'}]
  both:
    type: integer
    x-kubernetes-validations:
      - {<<: &fixed {<<: *small, message: fixed}, messageExpression: '"expr %d".format([self])'}
  mexerr:
    type: integer
    x-kubernetes-validations: [{<<: *fixed, messageExpression: '"%d".format([1 / (self - 11)])'}]
  mexempty: {type: integer, x-kubernetes-validations: [{<<: *fixed, messageExpression: '""'}]}
  mexnl: {type: integer, x-kubernetes-validations: [{<<: *fixed, messageExpression: '"a\nb"'}]}
  forb:
    type: integer
    x-kubernetes-validations: [{<<: &m {<<: *small, message: m}, reason: FieldValueForbidden}]
  req: {type: integer, x-kubernetes-validations: [{<<: *m, reason: FieldValueRequired}]}
  dup: {type: integer, x-kubernetes-validations: [{<<: *m, reason: FieldValueDuplicate}]}
  inv: {type: integer, x-kubernetes-validations: [{<<: *m, reason: FieldValueInvalid}]}
  fp:
    type: object
    properties: {a: {type: integer}, m: {type: object, additionalProperties: {type: string}}}
    x-kubernetes-validations:
      - {rule: "!has(self.a) || self.a < 10", message: m, fieldPath: .a}
      - {rule: "!has(self.m)", message: mm, fieldPath: ".m['x']", reason: FieldValueForbidden}
  l:
    type: array
    items:
      type: object
      properties:
        "n": &positive {type: integer, x-kubernetes-validations: [{rule: self > 0, message: positive}]}
  m: {type: object, additionalProperties: *positive}
  two:
    type: integer
    x-kubernetes-validations: [{rule: self > 1, message: one}, {rule: self > 2, message: two}]
  err: {type: integer, x-kubernetes-validations: [{rule: 10 / self > 1, message: m}]}
  newonly:
    type: integer
    x-kubernetes-validations:
      - {rule: oldSelf.hasValue() || self == 1, message: must start at 1, optionalOldSelf: true}
  old:
    type: integer
    x-kubernetes-validations:
      - rule: "!oldSelf.hasValue() || self >= oldSelf.value()"
        message: must not shrink
        optionalOldSelf: true
  esc:
    type: object
    properties:
      {namespace: &text {type: string}, a-b: *text, a.b: *text, int: {type: integer}, x__y: *text}
    x-kubernetes-validations:
      - {rule: self.__namespace__ != 'x', message: ns}
      - {rule: self.a__dash__b != 'x', message: dash}
      - {rule: self.a__dot__b != 'x', message: dot}
      - {rule: self.int != 1, message: int}
      - {rule: self.x__underscores__y != 'x', message: und}
  io:
    x-kubernetes-int-or-string: true
    x-kubernetes-validations:
      - {rule: 'type(self) == int ? self < 10 : self.endsWith("%")', message: io}
  str:
    type: string
    maxLength: 50
    x-kubernetes-validations: [{rule: self.matches('^a'), message: starts with a}]
  tm:
    type: string
    format: date-time
    x-kubernetes-validations: [{rule: "self > timestamp('2020-01-01T00:00:00Z')", message: after 2020}]
  du:
    type: string
    format: duration
    x-kubernetes-validations: [{rule: self >= duration('1s'), message: 1s or more}]
  set:
    type: array
    items: *text
    x-kubernetes-list-type: set
    x-kubernetes-validations: [{rule: "self == ['a','b']"}]
  nl: {type: integer, nullable: true, x-kubernetes-validations: [*small]}
  imm: {type: string, x-kubernetes-validations: [{rule: self == oldSelf, message: immutable}]}
  a: &pairs
    type: array
    maxItems: 1000
    items: {type: integer}
    x-kubernetes-validations: [{rule: "self.all(x, self.all(y, x + y > 0))"}]
  b: *pairs
rootRules: [{rule: self.metadata.name != 'bad', message: name bad}]
inputs:
  "rule at the root: `self.metadata.name != 'bad'`: `{}`": {name: bad}
  update, rule `self == oldSelf`: {before: {imm: a}, spec: {imm: b}}
  update 5 → 4, rule `!oldSelf.hasValue() || self >= oldSelf.value()`: {before: {old: 5}, spec: {old: 4}}
  "update: field removed, transition rule not run": {before: {imm: a}, spec: {}}
  update 1 → 5, rule `oldSelf.hasValue() || self == 1`: {before: {newonly: 1}, spec: {newonly: 5}}
  runtime cost of one rule over its budget: {lists: {a: 800}}
  runtime cost, 400 items: {lists: {a: 400}}
  total budget: {lists: {b: 440, a: 440}}
