import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

private func read(_ text: String) throws -> [Manifest] {
  var reader = ManifestReader()
  reader.readManifests(Bytes(text), file: "web.yaml")
  try #require(reader.problems == [] && reader.unknownKinds.isEmpty)
  return reader.manifests
}

/// An in-memory cluster to which manifests are applied.
private struct AppliedCluster {
  var history = ClusterHistory()

  mutating func apply(
    _ text: String,
    _ applying: ManifestApplyPlanner = ManifestApplyPlanner(registry: ObjectRegistry(writer: "t"))
  ) throws -> [ManifestApplyPlanner.ApplyResult] {
    try ManifestApplyPlanner.sortedInApplyOrder(try read(text)).map { manifest in
      let change = try applying.computeWrite(
        for: manifest, in: history.view, context: &history.context)
      if !change.transaction.writes.isEmpty {
        history.revision += 1
        try history.view.apply(change.transaction, at: history.revision)
      }
      return change.outcome
    }
  }

  func object(_ kind: Kind, _ name: String) throws -> JSONValue {
    let key = ObjectKey(kind, namespace: kind.isNamespaced ? "default" : "", name: name)
    return .object(try #require(history.view[key]).json)
  }
}

private let lastApplied = "kubectl.kubernetes.io/last-applied-configuration"

@Suite struct `Applying hand-written and exported manifests` {
  /// kubectl omits these nulls too, as `kubectl apply -v=9` shows.
  @Test func `null values are treated as omitted, also in maps`() throws {
    var cluster = AppliedCluster()
    let manifest = """
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: a, labels: }
      data:
      ---
      apiVersion: v1
      kind: Pod
      metadata: {name: p}
      spec:
        nodeSelector: {disk: }
        hostAliases:
        containers: [{name: a, image: x, args: [a, ], env: , resources: {limits: }}]

      """
    #expect(try cluster.apply(manifest) == [.created, .created])
    let map = try cluster.object(.configMap, "a")
    #expect(map["data"] == nil && map["metadata"]?["labels"] == nil)
    #expect(
      map["metadata"]?["annotations"]?[lastApplied]?.string
        == #"{"apiVersion":"v1","data":null,"kind":"ConfigMap","metadata":{"annotations":{},"#
        + #""labels":null,"name":"a","namespace":"default"}}"# + "\n")
    let spec = try cluster.object(.pod, "p")["spec"]
    #expect(spec?["nodeSelector"] == nil)
    #expect(spec?["containers"]?[0]?["env"] == nil)
    #expect(try cluster.apply(manifest) == [.unchanged, .unchanged])
    // A null removes a value that another client set.
    #expect(
      try cluster.apply(manifest.replacing("\ndata:", "\ndata: {k: v}")) == [
        .configured, .unchanged,
      ])
    #expect(try cluster.apply(manifest) == [.configured, .unchanged])
    #expect(try cluster.object(.configMap, "a")["data"] == nil)
  }

  /// kubectl also migrates the ownership first.
  @Test func `server-side apply prunes fields that were set by client-side apply`() throws {
    var cluster = AppliedCluster()
    let manifest = """
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: m}
      data: {hello: world, old: bye}

      """
    #expect(try cluster.apply(manifest) == [.created])
    let serverSide = ManifestApplyPlanner(
      registry: ObjectRegistry(writer: "t"), mode: .serverSide(force: false))
    _ = try cluster.apply(manifest, serverSide)
    _ = try cluster.apply(manifest.replacing(", old: bye", ""), serverSide)
    #expect(try cluster.object(.configMap, "m")["data"] == ["hello": "world"])
    // The last-applied annotation remains, so that the user can return to client-side apply.
    let annotations = try cluster.object(.configMap, "m")["metadata"]?["annotations"]
    #expect(annotations?[lastApplied]?.string?.contains("old") == false)
  }

  @Test func `an empty List does not block the other manifests`() throws {
    var cluster = AppliedCluster()
    let manifest = """
      apiVersion: v1
      kind: List
      items:
      ---
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: a}

      """
    #expect(try cluster.apply(manifest) == [.created])
  }

  @Test func `dependencies are applied first, and other objects keep their order`() throws {
    let text = [
      ("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "w"),
      ("apps/v1", "Deployment", "d"), ("v1", "Pod", "p"), ("v1", "Service", "s"),
      ("v1", "ResourceQuota", "q"), ("batch/v1", "Job", "j"), ("v1", "ServiceAccount", "a"),
      ("scheduling.k8s.io/v1", "PriorityClass", "c"), ("v1", "ConfigMap", "m"),
      ("apiextensions.k8s.io/v1", "CustomResourceDefinition", "x"), ("v1", "Namespace", "b"),
      ("v1", "Namespace", "a"),
    ].map { "apiVersion: \($0.0)\nkind: \($0.1)\nmetadata: {name: \($0.2)}\n" }
    let ordered = ManifestApplyPlanner.sortedInApplyOrder(try read(text.joined(separator: "---\n")))
    #expect(
      ordered.map { "\($0.kind.name) \($0.name)" } == [
        "Namespace b", "Namespace a", "CustomResourceDefinition x", "PriorityClass c",
        "ServiceAccount a", "ConfigMap m", "Service s", "Deployment d", "Pod p",
        "ResourceQuota q", "Job j", "ValidatingWebhookConfiguration w",
      ])
  }

  @Test func `an exported manifest with a uid and resourceVersion creates a new object`() throws {
    var cluster = AppliedCluster()
    let manifest = """
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: a
        creationTimestamp: "2024-01-02T03:04:05Z"
        resourceVersion: "77"
        uid: 0b2c
      data: {a: b}

      """
    #expect(try cluster.apply(manifest) == [.created])
    let meta = try cluster.object(.configMap, "a")["metadata"]
    #expect(meta?["resourceVersion"] == nil && meta?["uid"] != "0b2c")
    // Now the object exists, so the resourceVersion is a precondition.
    #expect(throws: ManifestFailure.self) { _ = try cluster.apply(manifest) }
  }

  @Test func `every served version of a kind is accepted and merged in that version`() throws {
    var cluster = AppliedCluster()
    let scaler = """
      apiVersion: autoscaling/v1
      kind: HorizontalPodAutoscaler
      metadata: {name: a}
      spec:
        maxReplicas: 5
        minReplicas: 2
        scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
        targetCPUUtilizationPercentage: 50

      """
    #expect(try cluster.apply(scaler) == [.created])
    #expect(try cluster.apply(scaler) == [.unchanged])
    func percentage() throws -> JSONValue? {
      let spec = try cluster.object(.horizontalPodAutoscaler, "a")["spec"]
      return spec?["metrics"]?[0]?["resource"]?["target"]?["averageUtilization"]
    }
    #expect(try percentage() == 50)
    #expect(
      try cluster.apply(scaler.replacing("Percentage: 50", "Percentage: 60")) == [.configured])
    #expect(try percentage() == 60)
    let text = try cluster.object(.horizontalPodAutoscaler, "a")["metadata"]?["annotations"]
    #expect(text?[lastApplied]?.string?.hasPrefix(#"{"apiVersion":"autoscaling/v1","#) == true)
    let event = """
      {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: e}, regarding: {kind: Pod,
      name: p, namespace: default}, note: x, type: Normal, reason: R, action: A,
      reportingController: c, reportingInstance: i, eventTime: "2024-01-02T03:04:05.000000Z"}
      """
    #expect(try cluster.apply(event) == [.created])
    #expect(try cluster.object(.event, "e")["message"] == "x")
  }

  /// Recorded: kubectl 1.33 `create --save-config --dry-run=client`.
  @Test func `the last-applied annotation is identical to kubectl's`() throws {
    var cluster = AppliedCluster()
    let manifest = """
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: a
        labels: {z: "1", a: "2"}
      data:
        x: "a && b <c> \\u2028 \\x7f \\t"
        q: |
          last line
      """
    #expect(try cluster.apply(manifest) == [.created])
    #expect(
      try cluster.object(.configMap, "a")["metadata"]?["annotations"]?[lastApplied]?.string
        == #"{"apiVersion":"v1","data":{"q":"last line\n","x":"a \u0026\u0026 b \u003cc\u003e "#
        + #"\u2028 "# + "\u{7F}" + #" \t"},"kind":"ConfigMap","metadata":{"annotations":{},"#
        + #""labels":{"a":"2","z":"1"},"name":"a","namespace":"default"}}"# + "\n")
  }

  @Test func `server-side apply tracks owners and rejects conflicting changes`() throws {
    var cluster = AppliedCluster()
    let registry = ObjectRegistry(writer: "t")
    let manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a: b}}"
    let ours = ManifestApplyPlanner(registry: registry, mode: .serverSide(force: false))
    #expect(try cluster.apply(manifest, ours) == [.appliedByServer])
    let meta = try cluster.object(.configMap, "a")["metadata"]
    #expect(meta?["annotations"] == nil)
    #expect(meta?["managedFields"]?[0]?["manager"] == "kubectl")
    #expect(meta?["managedFields"]?[0]?["operation"] == "Apply")
    let changed = manifest.replacing("a: b", "a: c")
    let theirs = ManifestApplyPlanner(
      registry: registry, mode: .serverSide(force: false), fieldManager: "ci")
    do {
      _ = try cluster.apply(changed, theirs)
      Issue.record("another manager's field was taken")
    } catch let failure as ManifestFailure {
      let problems = failure.problems(of: try read(changed)[0]).map(\.description)
      #expect(
        problems.first?.hasPrefix(
          "web.yaml:1:63: Apply failed with 1 conflict: conflict with \"kubectl\": .data.a\n")
          == true, "\(problems)")
    }
    let forced = ManifestApplyPlanner(
      registry: registry, mode: .serverSide(force: true), fieldManager: "ci")
    #expect(try cluster.apply(changed, forced) == [.appliedByServer])
    #expect(try cluster.object(.configMap, "a")["data"] == ["a": "c"])
  }
}

/// Each message must refer to text that the user can see in the file.
@Suite struct `Error messages for invalid manifests` {
  private func problem(_ text: String) throws -> String {
    var reader = ManifestReader()
    reader.readManifests(Bytes(text), file: "f")
    let messages = reader.problems.map(\.description) + reader.unknownKinds.map(\.description)
    if let first = messages.first { return first }
    var cluster = ClusterHistory()
    let applying = ManifestApplyPlanner(registry: cluster.registry)
    let problems = applying.predictProblems(
      of: reader.manifests, in: cluster.view, context: cluster.context)
    _ = cluster.context.random.next()
    return try #require(problems.first).description
  }

  private static let head = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n"

  @Test func `a look-alike character is reported with its position`() throws {
    let cases: [(text: String, expected: String)] = [
      ("apiVersion: v1\nkind: Pod\u{A0}\n", "f:2:10: unexpected character U+00A0 (no-break space)"),
      ("apiVersion: v1\nkind:\u{A0}Pod\n", "f:2:6: unexpected character U+00A0 (no-break space)"),
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n\u{A0}\u{A0}name: a\n",
        "f:4:1: unexpected character U+00A0 (no-break space)"
      ),
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: we\u{200B}b\n",
        "f:4:11: unexpected character U+200B (zero width space); remove it: ConfigMap \"we"
      ),
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: \u{201C}web\u{201D}\n",
        "f:4:9: unexpected character U+201C (left double quotation mark)"
      ),
      (
        Self.head + "d\u{430}ta: {a: b}\n",
        "f:5:2: unexpected character U+0430 (cyrillic small letter a)"
      ),
      (
        "apiVersion: apps\u{2215}v1\nkind: Deployment\nmetadata: {name: a}\n",
        "f:1:17: unexpected character U+2215 (division slash)"
      ),
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n\tname: a\n",
        "f:4:1: expected spaces before the value, found a tab"
      ),
    ]
    for (text, expected) in cases {
      let found = try problem(text)
      #expect(found.hasPrefix(expected), "\(text)\n\(found)")
    }
  }

  @Test func `an unrendered template expression is reported`() throws {
    let cases: [(text: String, expected: String)] = [
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Values.a }}\n",
        "f:4:9: {{ .Values.a }} is a template expression; "
          + "render the file first, for example with 'helm template'"
      ),
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: \"{{ .Values.a }}-x\"\n",
        "f:4:10: {{ .Values.a }} is a template"
      ),
      (
        "apiVersion: v1\nkind: ConfigMap\n{{- if .Values.x }}\nmetadata:\n  name: a\n{{- end }}\n",
        "f:3:1: {{- if .Values.x }} is a template"
      ),
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n"
          + "  labels:\n    {{- include \"x\" . | nindent 4 }}\n",
        "f:6:5: {{- include \"x\" . | nindent 4 }} is a template"
      ),
      (
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a}\nspec: {replicas: \"${N}\"}\n",
        "f:4:19: ${N} is a template expression; substitute it first, for example with 'envsubst'"
      ),
    ]
    for (text, expected) in cases {
      let found = try problem(text)
      #expect(found.hasPrefix(expected), "\(text)\n\(found)")
    }
  }

  /// Harmless text near the error must not be reported as its cause.
  @Test func `unusual characters and template syntax are not blamed for unrelated errors`() throws {
    let pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\nspec:\n  containers:\n"
    let cases: [(text: String, expected: String)] = [
      (
        pod + "  - {name: c, image: x, comand: [sh, -c, \"echo ${HOME}\"]}\n",
        "f:6:25: unknown field \"spec.containers[0].comand\""
      ),
      (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n  annotations:\n"
          + "    text: Pr\u{FC}fung\n    \"bad key\": x\n",
        "f:5:3: ConfigMap \"a\" is invalid: metadata.annotations: Invalid value: \"bad key\""
      ),
      (
        Self.head + "data:\n  title: one \u{2013} two ${X}\n   more: x\n",
        "f:7:8: "
      ),
    ]
    for (text, expected) in cases {
      let found = try problem(text)
      #expect(
        found.hasPrefix(expected) && !found.contains("unexpected character"), "\(text)\n\(found)")
    }
  }

  @Test func `the error suggests adding or removing quotes`() throws {
    let cases: [(text: String, expected: String)] = [
      (
        Self.head + "data:\n  debug: on\n",
        "f:6:3: data[debug]: expected a string, found bool; put it in quotes, \"on\": "
          + "YAML parses unquoted on as a boolean"
      ),
      (
        Self.head + "data: {port: 8080, a: b}\n",
        "f:5:8: data[port]: expected a string, found number; put it in quotes, \"8080\""
      ),
      (
        Self.head + "immutable: \"true\"\n",
        "f:5:1: immutable: expected true or false, found string; write true without quotes"
      ),
      (
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a}\nspec:\n  replicas: '3'\n",
        "f:5:3: spec.replicas: expected a 32-bit integer, found string; "
          + "write 3 without quotes"
      ),
    ]
    for (text, expected) in cases { #expect(try problem(text) == expected, "\(text)") }
  }

  @Test func `each unknown kind is reported once, with a suggestion`() {
    var reader = ManifestReader()
    let monitor =
      "apiVersion: monitoring.coreos.com/v1\nkind: ServiceMonitor\nmetadata: {name: a}\n"
    reader.readManifests(Bytes(monitor + "---\n" + Self.head + "---\n" + monitor), file: "f")
    #expect(
      reader.unknownKinds.map(\.description) == [
        "f:2:1: kind: no matches for kind \"ServiceMonitor\" in version "
          + "\"monitoring.coreos.com/v1\" (2 objects of this kind)"
      ])
    #expect(reader.manifests.count == 1 && reader.problems.isEmpty)
  }

  @Test func `a duplicate key causes a warning`() {
    var reader = ManifestReader()
    reader.readManifests(Bytes(Self.head + "data: {a: b}\ndata: {c: d}\n"), file: "f")
    #expect(reader.manifests.first?.json["data"] == ["c": "d"])
    #expect(
      reader.warnings.map(\.description) == [
        "f:6:1: duplicate key \"data\", first defined on line 5; the last value is used"
      ])
  }
}

extension String {
  fileprivate func replacing(_ text: String, _ other: String) -> String {
    guard let range = firstRange(of: text) else { return self }
    return self[..<range.lowerBound] + other + self[range.upperBound...]
  }
}
