import JSON
import Objects

/// The target of a write: a collection, and usually one object in it.
struct WriteTarget: Equatable, Sendable {
  /// The kind in the version of the path, which bodies and responses use.
  let served: Kind
  /// The kind in its storage version.
  let kind: Kind
  /// Empty for cluster-wide kinds, and for a collection across all namespaces.
  let namespace: String
  /// Empty for a collection.
  let name: String

  /// Creates the target for the pod that a Binding names.
  init(podOf binding: JSONObject, namespace: String) {
    (served, kind) = (.pod, .pod)
    self.namespace = namespace
    name = binding.metadata.name
  }

  /// Throws 404 for a resource that is not stored, and 405 for a path that does not support the
  /// verb.
  init(_ info: RequestInfo) throws(APIStatus) {
    guard let requested = info.resource, let resource = requested.resource,
      let kind = resource.storedKind
    else { throw .noSuchPath }
    served = resource.kind
    self.kind = kind
    (namespace, name) = (requested.namespace, requested.name)
    guard kind.isNamespaced || namespace.isEmpty else { throw .noSuchPath }
    if requested.subresource.isEmpty {
      try Self.validateVerb(info.verb, of: resource, requested)
    } else {
      guard !name.isEmpty, !kind.isNamespaced || !namespace.isEmpty else { throw .noSuchPath }
    }
  }

  private static func validateVerb(
    _ verb: RequestInfo.Verb, of resource: Resource, _ requested: RequestInfo.ResourceRequest
  ) throws(APIStatus) {
    let needsName = verb == .update || verb == .patch || verb == .delete
    let hasRequiredNamespace = !resource.kind.isNamespaced || !requested.namespace.isEmpty
    if !hasRequiredNamespace && !requested.name.isEmpty { throw .noSuchPath }
    guard hasRequiredNamespace, needsName != requested.name.isEmpty,
      resource.verbs.contains(verb.rawValue)
    else {
      throw .methodNotAllowed
    }
  }

  /// The object's key. Use it only if the path names an object.
  var key: ObjectKey { ObjectKey(kind, namespace: namespace, name: name) }
}

extension APIStatus {
  static let methodNotAllowed = APIStatus(
    405, "MethodNotAllowed", "the server does not allow this method on the requested resource",
    Details())
}
