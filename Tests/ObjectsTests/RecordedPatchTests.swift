import Base
import Foundation
import JSON
import Objects
import Testing

/// Compares with the results of kubectl 1.32.4 for random patches, recorded by
/// Fixtures/patches/record.py.
@Suite struct `Patches compared with kubectl` {
  private let type = Schema.kubernetes.type(of: .deployment)

  @Test func `strategic merge patches produce the same result as kubectl patch`() throws {
    let cases = try recorded("strategic-merge.json")
    #expect(cases.count >= 100)
    for (index, row) in cases.enumerated() {
      let target = try #require(row["target"]?.object)
      let patch = try #require(row["patch"]?.object)
      do {
        let result = try StrategicMerge.apply(patch, to: target, type: type)
        #expect(
          JSONValue.object(result) == row["result"].map(withoutDirectives),
          "\(index): \(row.text())\nours: \(JSONValue.object(result).text())")
      } catch {
        #expect(row["error"] != nil, "\(index): \(error) \(row.text())")
      }
    }
  }

  /// The patches may differ: Keelson's omits deletions of missing fields and order directives that
  /// change nothing. The resulting object is the same, except for the order of finalizers: Keelson
  /// always uses the manifest's order, and kubectl only if an element is added or removed.
  @Test func `a three-way merge patch has the same effect as the patch of kubectl apply`() throws {
    let cases = try recorded("apply.json")
    #expect(cases.count >= 100)
    for (index, row) in cases.enumerated() {
      let current = try #require(row["current"]?.object)
      let theirs = try StrategicMerge.apply(
        try #require(row["patch"]?.object), to: current, type: type)
      let patch = ThreeWayMerge.makePatch(
        original: row["original"]?.object, modified: try #require(row["modified"]?.object),
        current: current, type: type)
      let ours = try StrategicMerge.apply(patch, to: current, type: type)
      #expect(
        sorted(ours) == sorted(theirs),
        """
        \(index): \(row.text())
        our patch: \(JSONValue.object(patch).text())
        ours: \(JSONValue.object(ours).text())
        theirs: \(JSONValue.object(theirs).text())
        """)
      #expect(patch.isEmpty ? ours == current : ours != current, "\(index): a needless patch")
    }
  }

  private func sorted(_ object: JSONObject) -> JSONObject {
    guard var metadata = object["metadata"]?.object,
      let finalizers = metadata["finalizers"]?.array?.compactMap(\.string)
    else { return object }
    var result = object
    metadata["finalizers"] = .array(finalizers.sorted().map { .string($0) })
    result["metadata"] = .object(metadata)
    return result
  }

  /// kubectl leaves nulls and directives in new values; kube-apiserver's decoder drops them.
  private func withoutDirectives(_ value: JSONValue) -> JSONValue {
    switch value {
    case .object(let object):
      .object(
        JSONObject(
          object.members.filter { !$0.value.isNull && !$0.name.hasPrefix("$") }
            .map { JSONObject.Member(name: $0.name, value: withoutDirectives($0.value)) }))
    case .array(let elements):
      .array(elements.filter { $0["$patch"] == nil }.map(withoutDirectives))
    case .null, .bool, .number, .string: value
    }
  }

  private func recorded(_ name: String) throws -> [JSONValue] {
    let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
      .deletingLastPathComponent()
    let data = try Data(contentsOf: root.appending(path: "Fixtures/patches/\(name)"))
    return try #require(try JSONValue(parsing: Bytes(Array(data))).array)
  }
}
