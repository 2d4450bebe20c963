import JSON
import Objects
import ReconcilerKit
import Schemas

/// An object's number of replicas (autoscaling/v1 Scale).
enum Scale {
  static let kind = Kind(
    group: "autoscaling", version: "v1", name: "Scale", plural: "scales", isNamespaced: true)

  private static let specPath = MemberPath(".spec.replicas")
  private static let actualPath = MemberPath(".status.replicas")

  static func specReplicasPath(_ kind: Kind) -> MemberPath {
    kind.custom?.version.scale?.specReplicas ?? specPath
  }

  /// Throws 500 if the custom object has no replicas field.
  static func scaleObject(
    of state: ObjectAtRevision, _ custom: CustomKindVersion, _ kind: Kind
  ) throws(APIStatus) -> ObjectAtRevision {
    var object = state.json(as: custom)
    let path = specReplicasPath(kind)
    guard path.value(in: object) != nil else {
      throw .internalError("the spec replicas field \"\(path.text)\" does not exist")
    }
    object.metadata.resourceVersion = ""
    return ObjectAtRevision(state.key, fromObject(object, kind).bytes, revision: state.revision)
  }

  static func fromObject(_ object: JSONObject, _ kind: Kind) -> JSONObject {
    let meta = object["metadata"]
    var scaleMetadata = JSONObject()
    for name in ["name", "namespace", "uid", "resourceVersion", "creationTimestamp"] {
      if let value = meta?[name], !value.isNull { scaleMetadata[name] = value }
    }
    let paths = kind.custom?.version.scale
    let desired = specReplicasPath(kind).value(in: object)?.int64 ?? 0
    let actual = (paths?.statusReplicas ?? actualPath).value(in: object)?.int64 ?? 0
    var status = JSONObject([.init(name: "replicas", value: .number(actual))])
    let selector =
      kind.isCustom
      ? paths?.selector?.value(in: object)?.string
      : selectorString(object["spec"]?["selector"], kind)
    if let selector, !kind.isCustom || !selector.isEmpty { status["selector"] = .string(selector) }
    return JSONObject([
      .init(name: "kind", value: "Scale"), .init(name: "apiVersion", value: "autoscaling/v1"),
      .init(name: "metadata", value: .object(scaleMetadata)),
      .init(name: "spec", value: desired == 0 ? [:] : ["replicas": .number(desired)]),
      .init(name: "status", value: .object(status)),
    ])
  }

  /// Returns the object with the Scale's replica count. The Scale's uid and resourceVersion become
  /// preconditions.
  static func applyingReplicas(
    _ scale: JSONObject, to current: StoredObject, _ kind: Kind
  ) throws(APIStatus) -> JSONObject {
    let replicas = scale["spec"]?["replicas"]?.int64 ?? 0
    // A custom kind's own validation reports the error.
    if !kind.isCustom { try checkReplicas(replicas, name: current.meta.name) }
    var object = current.json
    specReplicasPath(kind).set(.number(replicas), in: &object)
    object.editMember("metadata") { meta in
      for name in ["uid", "resourceVersion"] {
        if let value = scale["metadata"]?[name]?.string, !value.isEmpty {
          meta[name] = .string(value)
        }
      }
    }
    return object
  }

  static func checkReplicas(_ replicas: Int64, name: String) throws(APIStatus) {
    guard replicas < 0 else { return }
    let error = FieldError(
      path: "spec.replicas", type: .invalid, value: String(replicas),
      detail: "must be greater than or equal to 0")
    throw APIStatus(.invalid(kind, name: name, [error]))
  }

  /// Returns the selector in `labelSelector` query syntax, or nil if there is none.
  private static func selectorString(_ selector: JSONValue?, _ kind: Kind) -> String? {
    guard let selector, !selector.isNull else { return nil }
    let json: JSONValue = kind == .replicationController ? ["matchLabels": selector] : selector
    return try? LabelSelector(json: json).description
  }
}
