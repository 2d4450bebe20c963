import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// The DeleteOptions of a request, from its body or else its query.
struct DeleteRequest: Equatable, Sendable {
  var isDryRun = false
  var options = DeleteOptions()
  /// The UID that the object must have. This and `resourceVersion` are the preconditions of the
  /// deletion.
  var uid: String?
  var resourceVersion: String?

  init(_ exchange: RequestState) throws(APIStatus) {
    let body = exchange.request.body
    try RequestBodyDecoder.checkLength(body)
    if body.isEmpty {
      try self.init(Self.queryOptions(in: exchange.info.target))
    } else {
      try self.init(Self.bodyOptions(in: exchange.request))
    }
  }

  /// Parses a DeleteOptions object, such as an Eviction's `deleteOptions`.
  init(_ requested: MetaV1.DeleteOptions) throws(APIStatus) {
    var errors: [FieldError] = []
    isDryRun = !requested.dryRun.isEmpty
    if let error = WriteOptions.dryRunError(requested.dryRun) { errors.append(error) }
    options.gracePeriodSeconds = requested.gracePeriodSeconds
    uid = requested.preconditions?.uid
    resourceVersion = requested.preconditions?.resourceVersion
    let orphans = requested.orphanDependents
    if let policy = requested.propagationPolicy {
      if orphans != nil {
        errors.append(
          FieldError(
            path: "propagationPolicy", type: .invalid, value: "\"\(policy)\"",
            detail: "orphanDependents and deletionPropagation cannot be both set"))
      }
      options.propagation = DeleteOptions.Propagation(rawValue: policy)
      if options.propagation == nil {
        errors.append(
          FieldError(
            path: "propagationPolicy", type: .unsupported, value: "\"\(policy)\"",
            detail: #"supported values: "Foreground", "Background", "Orphan", "nil""#))
      }
    } else if let orphans {
      options.propagation = orphans ? .orphan : .background
    }
    guard errors.isEmpty else { throw .invalidOptions("DeleteOptions", errors) }
  }

  /// Returns the options for one object. If neither the options nor the object specify a
  /// propagation policy, Jobs and ReplicationControllers, which predate the garbage collector,
  /// orphan their pods.
  func options(for object: StoredObject) -> DeleteOptions {
    let kind = object.objectKey?.kind
    var options = options
    if kind == .job || kind == .replicationController, options.propagation == nil,
      !object.meta.isBeingDeleted, !object.meta.finalizers.contains("foregroundDeletion")
    {
      options.propagation = .orphan
    }
    return options
  }

  func warnings(for kind: Kind) -> [String] {
    guard kind == .job, options.propagation == nil else { return [] }
    return [
      "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background "
        + "to remove them or set propagationPolicy=Orphan to suppress this warning"
    ]
  }

  private static func bodyOptions(in request: APIRequest) throws(APIStatus) -> MetaV1.DeleteOptions
  {
    let kind = Kind(
      group: "", version: "v1", name: "DeleteOptions", plural: "", isNamespaced: false)
    let reader = RequestBodyDecoder(kind: kind, validation: .ignore, isOptions: true)
    return MetaV1.DeleteOptions(try reader.decode(request).object)
  }

  private static func queryOptions(in target: APIRequestTarget) throws(APIStatus)
    -> MetaV1.DeleteOptions
  {
    var options = MetaV1.DeleteOptions.empty
    options.dryRun = target.values(of: "dryRun")
    options.gracePeriodSeconds = try target.integerParameter("gracePeriodSeconds")
    options.propagationPolicy = target["propagationPolicy"]
    options.orphanDependents = target.booleanParameter("orphanDependents")
    return options
  }
}
