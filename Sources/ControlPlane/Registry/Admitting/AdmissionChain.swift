import CEL
public import JSON
import Objects
public import ReconcilerKit
import Schemas

/// Runs one request through the cluster's admission webhooks and policies.
///
///     mutate:   policies, webhooks --> built-in admission again --> reinvocations
///     validate: policies --> validating webhooks, concurrently
///
/// The chain never blocks. If it needs a webhook response, it throws
/// `WriteRejection.awaitsWebhooks`. The API server then makes the calls and reruns the whole write
/// against its current cache. That run finds the responses in its context, unless the requests have
/// changed.
public struct AdmissionChain {
  var request: AdmissionRequest
  let view: ClusterView
  let server: AdmissionContext.ServerInputs?
  /// See `AdmissionContext.cachedKinds`.
  var cachedKinds: Set<Kind> = []
  /// The API version of the request's objects, which may differ from the client's.
  private let objectVersion: Kind

  /// Returns nil if no webhook or policy can apply to the request.
  public init?(
    _ request: AdmissionRequest, in view: ClusterView, server: AdmissionContext.ServerInputs?
  ) {
    guard !view.admission.isEmpty, !AdmissionRules.isConfiguration(request.resource) else {
      return nil
    }
    self.request = request
    self.view = view
    self.server = server
    let apiVersion = (request.object ?? request.oldObject)?["apiVersion"]?.string
    objectVersion =
      view.servedVersions(of: request.resource).first { $0.apiVersion == apiVersion }
      ?? request.resource
  }

  /// Mutates and validates a request whose object is not stored as such, for example a Scale or an
  /// Eviction. Returns the mutated object.
  public mutating func admitUnstoredObject(
    notes: inout AdmissionWarningsAndAnnotations
  ) throws(WriteRejection) -> JSONObject? {
    let object = try runMutatingAdmission(notes: &notes)
    try runValidatingAdmission(notes: &notes)
    return object
  }

  /// Evaluates the policies, then the validating webhooks. A denial by a policy avoids the calls.
  func runValidatingAdmission(notes: inout AdmissionWarningsAndAnnotations) throws(WriteRejection) {
    try evaluatePolicies(notes: &notes)
    try evaluateValidatingWebhooks(notes: &notes)
  }

  // MARK: - Matching

  /// Returns the version in which a webhook or policy matches the request, or nil if it does not
  /// match.
  func matchingVersion(for filter: RequestFilter) throws(WriteRejection) -> Kind? {
    guard
      let version = filter.matchingVersion(
        for: request, among: view.servedVersions(of: request.resource)),
      filter.selectsObject(of: request)
    else { return nil }
    guard !filter.namespaceSelector.isEverything, let labels = try namespaceLabels() else {
      return version
    }
    return filter.namespaceSelector.matches(labels) ? version : nil
  }

  /// Returns nil for a cluster-scoped object, which every namespace selector matches.
  private func namespaceLabels() throws(WriteRejection) -> [String: String]? {
    if request.resource == .namespace, let object = request.object ?? request.oldObject {
      return ObjectMeta(of: object).labels
    }
    guard request.resource.isNamespaced else { return nil }
    guard let namespace else { throw .notFound(.namespace, name: request.namespace) }
    return namespace.meta.labels
  }

  private var namespace: StoredObject? {
    request.resource.isNamespaced ? view[ObjectKey(.namespace, name: request.namespace)] : nil
  }

  // MARK: - Versions

  func requestInVersion(_ version: Kind) throws(WriteRejection) -> VersionedRequest {
    var result = request
    if request.documentKind == nil {
      if let object = request.object { result.object = try converted(object, to: version) }
      if let old = request.oldObject { result.oldObject = try converted(old, to: version) }
    }
    return VersionedRequest(result, in: version)
  }

  /// Converts an object that a webhook has patched back to the version of the request's objects.
  func convertedToRequestVersion(_ object: JSONObject) throws(WriteRejection) -> JSONObject {
    request.documentKind == nil ? try converted(object, to: objectVersion) : object
  }

  /// All conversions in admission happen here.
  func converted(_ object: JSONObject, to version: Kind) throws(WriteRejection) -> JSONObject {
    guard version.custom?.needsWebhook(from: object["apiVersion"]?.string) == true else {
      return KindVersionConverter.convertForServing(object, as: version)
    }
    guard let server else {
      throw .needsAPIServer(for: "the conversion webhook of \(version.plural).\(version.group)")
    }
    let call = ConversionCall(object, to: version)
    switch server.responses.conversions[call] {
    case .success(let converted)?: return converted
    case .failure(let denial)?: throw .denied(denial)
    case nil: throw .awaitsConversion(call)
    }
  }

  func expressionInputs(_ versioned: VersionedRequest) -> ExpressionInputs {
    ExpressionInputs(versioned, namespace: namespace?.versionedJSON, authorizer: server?.authorizer)
  }
}
