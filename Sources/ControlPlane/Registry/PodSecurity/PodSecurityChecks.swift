import Base
import JSON
import Objects

/// The parts of a pod that the Pod Security Standards check. Each control is a property that is nil
/// if the pod complies.
struct PodSecurityChecks {
  let standard: SecurityStandard
  let spec: CoreV1.PodSpec
  let annotations: [(name: String, value: String)]
  /// The init containers come first, and the ephemeral containers last.
  let containers: [CoreV1.Container]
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

  init(_ pod: CoreV1.Pod, under standard: SecurityStandard) {
    self.standard = standard
    spec = pod.spec
    annotations = pod.metadata.annotations.entries
    containers = spec.allContainers
  }

  /// Whether the standard exempts the pod from some controls, because it has a user namespace.
  var isRelaxedForUserNamespace: Bool {
    spec.hostUsers == false && standard.isAtLeastMinorVersion(35)
  }

  /// The pod's security context, viewed as a container's so that both can be checked alike.
  var podContext: CoreV1.SecurityContext { .init(value: spec.securityContext?.value) }

  /// Lists the containers that meet the condition, as `containers "a", "b"`, or returns nil if none
  /// does.
  func describeContainers(where isForbidden: (CoreV1.Container) -> Bool) -> String? {
    Self.describeNamedItems("container", containers.filter(isForbidden).map(\.name))
  }

  /// Finds where a field of `securityContext` has a forbidden value. The names are `pod` and
  /// `containers "a", "b"`.
  func findForbiddenSettings<Value>(
    of field: (CoreV1.SecurityContext) -> Value?, where isForbidden: (Value) -> Bool
  ) -> (names: [String], values: [Value]) {
    func forbiddenValue(_ context: CoreV1.SecurityContext?) -> Value? {
      context.flatMap(field).flatMap { isForbidden($0) ? $0 : nil }
    }
    let names = [
      forbiddenValue(podContext).map { _ in "pod" },
      describeContainers { forbiddenValue($0.securityContext) != nil },
    ]
    let contexts = [podContext] + containers.compactMap(\.securityContext)
    return (names.compactMap(\.self), contexts.compactMap(forbiddenValue))
  }

  static func describeNamedItems(_ noun: String, _ names: [String]) -> String? {
    names.isEmpty ? nil : "\(pluralize(noun, names.count)) \(quotedList(names))"
  }

  static func pluralize(_ noun: String, _ count: Int) -> String { count == 1 ? noun : noun + "s" }

  static func quotedList(_ texts: [String]) -> String {
    texts.map { "\"\($0)\"" }.joined(separator: ", ")
  }

  static func sortedDistinctStrings(_ values: [String]) -> [String] { Set(values).sorted() }
}
