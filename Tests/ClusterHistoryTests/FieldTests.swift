import Base
import JSON
import Objects
import Testing

@testable import ClusterHistory

@Suite struct `Field changes` {
  func object(_ json: JSONValue) -> JSONObject { json.object ?? JSONObject() }

  func environment(_ pairs: KeyValuePairs<String, JSONValue>) -> JSONObject {
    object(["env": .array(pairs.map { ["name": .string($0), "value": $1] })])
  }

  func random(_ random: inout PRNG, depth: Int = 3) -> JSONObject {
    var json = JSONObject()
    for name in ["a", "b", "c"] {
      switch random.randomBelow(depth == 0 ? 2 : 4) {
      case 0: break
      case 1: json[name] = .number(Int64(random.randomBelow(2)))
      case 2: json[name] = .object(self.random(&random, depth: depth - 1))
      default:
        let members = self.random(&random, depth: depth - 1).members.shuffled(using: &random)
        json[name] = .array(members.map { ["name": .string($0.name), "value": $0.value] })
      }
    }
    return json
  }

  @Test func `list elements are matched by name, and a new order is a change`() {
    let old = environment(["A": 1, "B": 2])
    #expect(
      FieldChange.allChanges(from: old, to: environment(["A": 1, "B": 3])).map(\.path) == [
        "env[B].value"
      ])
    #expect(
      FieldChange.allChanges(from: old, to: environment(["B": 2, "A": 1])).map(\.path) == ["env"])
  }

  @Test(arguments: [
    (#"{"spec":{"a":"}\""},"status":{"n":[@]}}"#, "services", false),
    (#"{"metadata":{"managedFields":[{"time":"]@"}],"name":"a"}}"#, "services", false),
    (#"{"status":{"n":"\\"},"spec":@}"#, "services", true),
    (#"{"spec":{"status":{"n":@}}}"#, "services", true),
    (#"{"metadata":{},"spec":{"managedFields":[@]}}"#, "services", true),
    (#"{"a\"status":{"n":@}}"#, "services", true), (#"{"status":{"n":@"#, "services", true),
    (#"{"status":{"n":@}}"#, "jobs", true),
  ])
  func `the content digest ignores only the status and the managed fields`(
    text: String, plural: String, counts: Bool
  ) {
    let digests = ["1", "2"].map {
      ObjectContentHashes.Text(
        ObjectTextSections(Bytes(text.replacing("@", with: $0))), in: Bytes(plural))
    }
    #expect((digests[0] != digests[1]) == counts)
  }

  @Test
  func `a revert restores a removed list element in place, and keeps one that was added later`() {
    var reversal = FieldChangeReverter()
    let result = reversal.revert(
      environment(["A": 1, "C": 3, "D": 4]), from: environment(["A": 1, "C": 3]),
      to: environment(["A": 1, "B": 2, "C": 3]))
    #expect(result == environment(["A": 1, "B": 2, "C": 3, "D": 4]))
    #expect(reversal.overwritten.isEmpty)
  }

  @Test
  func `reverting an addition removes the element, and reports a conflict if it changed since`() {
    var reversal = FieldChangeReverter()
    let result = reversal.revert(
      environment(["A": 1, "B": 9]), from: environment(["A": 1, "B": 2]), to: environment(["A": 1]))
    #expect(result == environment(["A": 1]))
    #expect(reversal.hasOverwritten("env[B].value") && !reversal.hasOverwritten("env[A].value"))
  }

  @Test func `two objects differ if and only if they have a changed field`() {
    var generator = PRNG(seed: 1)
    for _ in 0..<2000 {
      let (old, new) = (random(&generator, depth: 1), random(&generator, depth: 1))
      #expect(FieldChange.allChanges(from: old, to: new).isEmpty == (old == new))
    }
  }

  @Test func `a revert without a conflict keeps all later changes`() {
    var (generator, checked) = (PRNG(seed: 2), 0)
    for _ in 0..<2000 {
      let before = random(&generator)
      let after = JSONMergePatch.apply(random(&generator, depth: 1), to: before)
      let current = JSONMergePatch.apply(random(&generator, depth: 1), to: after)
      var reversal = FieldChangeReverter()
      let result = reversal.revert(current, from: after, to: before)
      guard reversal.overwritten.isEmpty else { continue }
      let later = FieldChange.allChanges(from: after, to: current).filter { $0.new?.int64 != nil }
      let lost = FieldChange.allChanges(from: current, to: result).map(\.path)
      #expect(Set(later.map(\.path)).isDisjoint(with: lost))
      checked += later.count
    }
    #expect(checked > 200)
  }

  @Test func `a revert without later changes returns the earlier object`() {
    var generator = PRNG(seed: 3)
    for _ in 0..<1000 {
      let (before, after) = (random(&generator), random(&generator))
      var reversal = FieldChangeReverter()
      #expect(reversal.revert(after, from: after, to: before) == before)
      #expect(reversal.overwritten.isEmpty)
    }
  }

  @Test func `a field conflicts only if it now differs from both its old and its new value`() {
    var generator = PRNG(seed: 4)
    let (names, values): ([String], [JSONValue?]) = (["a", "b", "c"], [nil, 1, 2, [3]])
    for _ in 0..<2000 {
      var versions = [JSONObject](repeating: object(["fixed": 0]), count: 3)
      for index in 0..<9 {
        versions[index / 3][names[index % 3]] = values[generator.randomBelow(4)]
      }
      let (before, after, current) = (versions[0], versions[1], versions[2])
      let nested = versions.map { object(["spec": .object($0)]) }
      var reversal = FieldChangeReverter()
      let result = reversal.revert(nested[2], from: nested[1], to: nested[0])
      for name in names {
        let wasChanged = before[name] != after[name]
        #expect(result["spec"]?[name] == (wasChanged ? before : current)[name])
        let isConflict = wasChanged && ![before[name], after[name]].contains(current[name])
        #expect(reversal.hasOverwritten("spec.\(name)") == isConflict)
      }
    }
  }

  @Test func `a change in the opposite direction has the same paths, with swapped values`() {
    var generator = PRNG(seed: 5)
    for _ in 0..<1000 {
      let (old, new) = (random(&generator), random(&generator))
      let swapped = FieldChange.allChanges(from: new, to: old).map {
        FieldChange(path: $0.path, old: $0.new, new: $0.old)
      }
      #expect(Set(FieldChange.allChanges(from: old, to: new)) == Set(swapped))
      #expect(Set(swapped.map(\.path)).count == swapped.count)
    }
  }

  @Test func `a name with a dot is quoted, so that it differs from a nested field`() {
    let changes = FieldChange.allChanges(
      from: nil, to: object(["data": ["a.b": 1, "a": ["b": 2]]]))
    #expect(changes.map(\.path) == [#"data["a.b"]"#, "data.a.b"])
  }

  @Test func `a list with repeated names is compared as a whole`() {
    let changes = FieldChange.allChanges(
      from: environment(["A": 1, "A": 2]), to: environment(["A": 1, "A": 3]))
    #expect(changes.map(\.path) == ["env"])
  }

  @Test func `the status and server-managed metadata are ignored when changes are listed`() {
    func version(_ number: JSONValue) -> JSONObject {
      let metadata: JSONValue = [
        "uid": number, "resourceVersion": number, "generation": number, "managedFields": [number],
        "annotations": ["deployment.kubernetes.io/revision": number],
      ]
      return object(["metadata": metadata, "spec": ["replicas": number], "status": ["n": number]])
    }
    #expect(
      FieldChange.desiredStateChanges(from: version(1), to: version(2)).map(\.path) == [
        "spec.replicas"
      ]
    )
  }

  @Test func `the data and the annotations of a Secret are hidden`() {
    let secret: JSONValue = [
      "data": ["a": "sesame"], "type": "Opaque",
      "metadata": ["annotations": ["copy": "sesame"], "labels": ["app": "web"]],
    ]
    let changes = FieldChange.allChanges(from: nil, to: object(secret))
    #expect(
      changes.map { $0.json(of: .secret)["to"] } == ["(hidden)", "Opaque", "(hidden)", "web"])
    #expect(changes.first?.json(of: .configMap)["to"] == "sesame")
  }
}
