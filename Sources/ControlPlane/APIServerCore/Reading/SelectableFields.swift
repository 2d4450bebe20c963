import Base
import JSON
import Objects

/// The fields of a kind that a field selector may name, besides the name and the namespace
/// (ToSelectableFields in Kubernetes' registry strategies, and the field labels of each version).
struct SelectableFields: Sendable {
  struct Field: Hashable, Sendable {
    /// The name in selectors, such as `spec.nodeName`.
    let label: String
    /// The paths of the value. The first non-empty value is used.
    let paths: [[String]]
    let defaultValue: String
    /// The field's names in other API versions.
    let aliases: [String]

    init(_ label: String, at paths: String..., defaultValue: String = "", aliases: [String] = []) {
      self.label = label
      self.paths = (paths.isEmpty ? [label] : paths).map {
        $0.split(byte: ".").map(String.init)
      }
      self.defaultValue = defaultValue
      self.aliases = aliases
    }

    func value(in object: JSONObject) -> String {
      for path in paths {
        var value: JSONValue? = .object(object)
        for name in path { value = value?[name] }
        switch value {
        case .string(let text) where !text.isEmpty: return text
        case .bool(let flag): return flag ? "true" : "false"
        case .number(let number): return number.text
        case .string, .null, .array, .object, nil: continue
        }
      }
      return defaultValue
    }
  }

  let fields: [Field]

  static subscript(kind: Kind) -> SelectableFields { table[kind.directory] ?? none }

  func index(of label: String) -> Int? {
    fields.firstIndex { $0.label == label || $0.aliases.contains(label) }
  }

  /// Returns the value of each field, in order.
  func values(of object: JSONObject) -> [String] { fields.map { $0.value(in: object) } }

  private static let none = SelectableFields(fields: [])

  private static let table: [String: SelectableFields] = [
    "pods": SelectableFields(fields: [
      Field("spec.nodeName", aliases: ["spec.host"]), Field("spec.restartPolicy"),
      Field("spec.schedulerName"), Field("spec.serviceAccountName"),
      Field("spec.hostNetwork", defaultValue: "false"), Field("status.phase"),
      Field("status.podIP"), Field("status.nominatedNodeName"),
    ]), "nodes": SelectableFields(fields: [Field("spec.unschedulable", defaultValue: "false")]),
    "namespaces": SelectableFields(fields: [Field("status.phase")]),
    "secrets": SelectableFields(fields: [Field("type")]),
    "services": SelectableFields(fields: [Field("spec.clusterIP"), Field("spec.type")]),
    "replicationcontrollers": SelectableFields(fields: [Field("status.replicas", defaultValue: "0")]
    ), "replicasets": SelectableFields(fields: [Field("status.replicas", defaultValue: "0")]),
    "jobs": SelectableFields(fields: [
      Field("status.successful", at: "status.succeeded", defaultValue: "0")
    ]),
    "certificatesigningrequests": SelectableFields(fields: [Field("spec.signerName")]),
    "resourceslices": SelectableFields(fields: [
      Field("spec.nodeName"), Field("spec.driver"), Field("spec.pool.name"),
    ]),
    "events": SelectableFields(
      fields: ["kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath"]
        .map { Field("involvedObject.\($0)", aliases: ["regarding.\($0)"]) } + [
          Field("reason"), Field("reportingComponent", aliases: ["reportingController"]),
          Field("source", at: "source.component", "reportingComponent"), Field("type"),
        ]),
  ]
}
