import Base
import JSON
import Objects
import Registry
import Testing

@testable import ObjectRules

@Suite struct `Fast paths in validation and admission` {
  private func randomNames() -> [String] {
    var random = PRNG(seed: 1)
    let parts = [
      "keelson.dev/", "join-ipc", "join-pid", "volume-owner", "KEELSON_EXEC_ANY_USER",
      "Example.com",
      "/", "a", "-", "\u{212A}", "\u{301}",
    ]
    return (0..<3_000).map { _ in
      (0..<random.randomBelow(4)).map { _ in parts[random.randomBelow(parts.count)] }.joined()
    }
  }

  @Test func `a name needs the namespace label that its permission specifies`() {
    for name in randomNames() {
      var expected: String?
      if case .namespaceLabel(let label)? = ExtensionKeyPermission(of: name) { expected = label }
      #expect(ExtensionKeyPermission.namespaceLabel(for: name) == expected, "\(name)")
    }
  }

  @Test func `an annotation name is valid if its lowercase form is a qualified name`() {
    for name in randomNames() {
      var validator = Validator()
      validator.validateAnnotations(StringMap([name: "a"]))
      let isValid = NameSyntax.validateQualifiedName(name.lowercased()).isEmpty
      #expect(validator.errors.isEmpty == isValid, "\(name)")
    }
  }

  @Test func `a scalar is accepted only if it has the field's type and an allowed value`() throws {
    let type = try #require(Schema.kubernetes.type("core.v1.PodSpec"))
    let values = try #require(
      try JSONValue(parsing: Bytes(#"["Never","x",true,1,1.5,2147483648,[],{}]"#)).array)
    for field in type.fields {
      for value in values {
        var (member, isValid) = (value, value.string != nil)
        switch field.type {
        case .string:
          isValid = value.string.map { field.allowed.isEmpty || field.allowed.contains($0) } == true
        case .boolean: isValid = value == true
        case .int32: isValid = value == 1
        case .int64: isValid = value.int64 != nil
        case .map(.string): member = ["a": value]
        default: continue
        }
        var object = JSONObject()
        object[field.name] = member
        let problems = SchemaValidator.problems(in: object, type: type, requiresFields: false)
        #expect(problems.isEmpty == isValid, "\(field.name): \(value.text())")
      }
    }
  }

  @Test(arguments: [Kind.deployment, .replicaSet])
  func `skipping an unchanged template does not change the errors of an update`(kind: Kind) throws {
    var (cluster, random) = (ClusterHistory(), PRNG(seed: 1))
    let labels: JSONValue = ["app": "web"]
    let manifest = podManifest.with("spec", nil).with("spec.selector.matchLabels", labels)
      .with("spec.template.metadata.labels", labels).with("spec.template.spec", podManifest["spec"])
    var old = try cluster.create(kind, manifest).json
    let rules = KindRules[kind]
    let edits: [(path: String, values: [JSONValue])] = [
      ("spec.replicas", [1, -1]), ("spec.minReadySeconds", [1, -1]),
      ("spec.template.spec.dnsPolicy", ["Default", "Unknown"]),
      ("spec.template.spec.hostname", ["valid", "in valid"]),
    ]
    for _ in 0..<100 {
      let edit = edits[random.randomBelow(edits.count)]
      let new = JSONValue.object(old).with(edit.path, edit.values[random.randomBelow(2)]).members
      var (general, former) = (Validator(), Validator())
      (general.old, former.old) = (old, old)
      rules.content(&general, new)
      rules.content(&former, old)
      general.removeExistingErrors(former.errors, from: 0)
      let errors = Validation.errors(in: new, replacing: old, of: kind, rules)
      #expect(errors.map(\.path) == general.errors.map(\.path))
      old = new
    }
  }
}
