import Base
import JSON
import Objects
import Testing

/// Checks that are cached on subtrees held as text. Each runs twice, to use the cached result.
@Suite struct `Processing shared subtrees` {
  private func makeGenerator(seed: UInt64) -> SchemaValueGenerator {
    SchemaValueGenerator(schema: .kubernetes, random: PRNG(seed: seed))
  }

  /// Returns the value with every list element that is an object held as text.
  private func withTextElements(_ value: JSONValue) -> JSONValue {
    if let elements = value.array {
      return .array(
        elements.map { element in element.object.map { JSONValue.object($0.withText) } ?? element })
    }
    guard let object = value.object else { return value }
    return .object(
      JSONObject(object.members.map { .init(name: $0.name, value: withTextElements($0.value)) }))
  }

  private func rebuilt(_ value: JSONValue, isAscending: Bool) -> JSONValue {
    if let elements = value.array {
      return .array(elements.map { rebuilt($0, isAscending: isAscending) })
    }
    guard let object = value.object else { return value }
    let members = object.members.sorted { ($0.name < $1.name) == isAscending }
    return .object(
      JSONObject(
        members.map { .init(name: $0.name, value: rebuilt($0.value, isAscending: isAscending)) }))
  }

  @Test(arguments: 0..<UInt64(30))
  func `sorting gives the same text as rebuilding every object`(seed: UInt64) throws {
    var generator = makeGenerator(seed: seed)
    let type = try #require(Schema.kubernetes.type(of: .pod))
    let valid = generator.object(type, depth: 4)
    let pod = JSONValue.object(generator.mutated(valid))
    let expected = rebuilt(pod, isAscending: true)
    for value in [pod, expected, rebuilt(pod, isAscending: false)] {
      let shared = withTextElements(value)
      for input in [value, shared, shared] { #expect(input.sorted.text() == expected.text()) }
    }
  }

  @Test(arguments: 0..<UInt64(30))
  func `a tree and its text have the same canonical form`(seed: UInt64) throws {
    var generator = makeGenerator(seed: seed)
    let type = try #require(Schema.kubernetes.type(of: .pod))
    var pod = generator.object(type, depth: 4)
    let container: JSONValue = ["resources": ["limits": ["cpu": seed % 2 == 0 ? "1000m" : "1"]]]
    pod.editMember("spec") { $0["initContainers"] = [container] }
    let shared = try #require(withTextElements(.object(pod)).object)
    for _ in 0..<2 { #expect(type.canonicalized(shared).bytes == type.canonicalized(pod).bytes) }
  }

  @Test(arguments: 0..<UInt64(30))
  func `a tree and its text lose the same nulls`(seed: UInt64) throws {
    var generator = makeGenerator(seed: seed)
    let type = try #require(Schema.kubernetes.type(of: .pod))
    var pod = generator.object(type, depth: 4)
    let container: JSONValue = ["image": seed % 2 == 0 ? .null : "a"]
    pod.editMember("spec") { $0["initContainers"] = [container] }
    let shared = try #require(withTextElements(.object(pod)).object)
    for _ in 0..<2 { #expect(type.roundTripped(shared).bytes == type.roundTripped(pod).bytes) }
  }
}
