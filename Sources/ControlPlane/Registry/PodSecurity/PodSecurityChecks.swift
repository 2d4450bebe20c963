import Base
import JSON

/// The parts of a pod that the Pod Security Standards check. Each control is a property that is nil
/// if the pod complies.
struct PodSecurityChecks {
  let standard: SecurityStandard
  let spec: JSONValue
  let annotations: [JSONObject.Member]
  /// The init containers come first, and the ephemeral containers last.
  let containers: [JSONValue]
  /// The handler of the pod's RuntimeClass, or nil if it names none.
  var runtimeHandler: String?

  struct Violation: CustomStringConvertible {
    let reason: String
    let detail: String

    init(_ reason: String, _ detail: String) {
      self.reason = reason
      self.detail = detail
    }

    var description: String { "\(reason) (\(detail))" }
  }

  init(_ pod: JSONValue, under standard: SecurityStandard) {
    self.standard = standard
    spec = pod["spec"] ?? [:]
    annotations = pod["metadata"]?["annotations"]?.object?.members ?? []
    containers = ["initContainers", "containers", "ephemeralContainers"].flatMap {
      pod["spec"]?[$0]?.array ?? []
    }
  }

  /// Whether the standard exempts the pod from some controls, because it has a user namespace.
  var isRelaxedForUserNamespace: Bool { spec["hostUsers"] == false && standard.isAtLeast(35) }

  static func setting(_ path: [String], of holder: JSONValue) -> JSONValue? {
    path.reduce(holder["securityContext"]) { $0?[$1] }
  }

  /// Lists the containers that meet the condition, as `containers "a", "b"`, or returns nil if none
  /// does.
  func containers(where isForbidden: (JSONValue) -> Bool) -> String? {
    Self.named("container", containers.filter(isForbidden))
  }

  /// Finds where a field of `securityContext` has a forbidden value. The names are `pod` and
  /// `containers "a", "b"`.
  func setters(of path: String..., where isForbidden: (JSONValue) -> Bool) -> (
    names: [String], values: [JSONValue]
  ) {
    func forbiddenValue(_ holder: JSONValue) -> JSONValue? {
      guard let value = Self.setting(path, of: holder), isForbidden(value) else { return nil }
      return value
    }
    let names = [forbiddenValue(spec).map { _ in "pod" }, containers { forbiddenValue($0) != nil }]
    return (names.compactMap(\.self), ([spec] + containers).compactMap(forbiddenValue))
  }

  static func named(_ noun: String, _ items: [JSONValue]) -> String? {
    guard !items.isEmpty else { return nil }
    return "\(plural(noun, items.count)) \(quoted(items.map { $0["name"]?.string ?? "" }))"
  }

  static func plural(_ noun: String, _ count: Int) -> String { count == 1 ? noun : noun + "s" }

  static func quoted(_ texts: [String]) -> String {
    texts.map { "\"\($0)\"" }.joined(separator: ", ")
  }

  static func distinct(_ values: [JSONValue]) -> [String] {
    Set(values.map { $0.string ?? $0.text() }).sorted()
  }
}
