import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry

/// Runs webhooks and policies on requests whose objects are not stored: reviews, tokens, bindings,
/// evictions and connections.
///
/// It runs before the request's handler, until admission has passed. Webhook mutations are written
/// back to the request, so handlers need no knowledge of them.
enum UnstoredObjectAdmission {
  /// Returns nil if the request may proceed to its handler.
  static func admitRequest(
    _ exchange: inout RequestState, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction? {
    guard !serving.view.admission.isEmpty, exchange.admission?.documentWarnings == nil,
      let user = exchange.user, var request = admissionRequest(of: exchange.info),
      let kind = request.documentKind
    else { return nil }
    request.user = user.json
    if request.operation == .connect {
      request.object = ConnectOptionsConverter.optionsObject(kind, of: exchange.info)
    } else {
      request.options = try exchange.admissionOptions()
      request.object = try decodeBody(kind, of: exchange, serving)
      if request.name.isEmpty { request.name = request.object?.metadata.name ?? "" }
      request.isDryRun =
        request.options["dryRun"] != nil
        || !MetaV1.DeleteOptions(value: request.object?["deleteOptions"]).dryRun.isEmpty
    }
    let server = exchange.admissionContext(as: user, serving, &context).admission.server
    var chain = AdmissionChain(request, in: serving.view, server: server)
    var notes = AdmissionWarningsAndAnnotations()
    do throws(WriteRejection) {
      let admitted = try chain?.admitUnstoredObject(notes: &notes)
      if let admitted, admitted != request.object {
        rewriteRequest(&exchange, request, to: admitted)
      }
    } catch {
      exchange.record(notes)
      return try exchange.handleRejection(after: error, serving, random: &context.random)
    }
    exchange.record(notes)
    exchange.admission?.documentWarnings = notes.warnings
    return nil
  }

  /// Appends the admission warnings. Call it after the handler, which resets the warnings on each
  /// run.
  static func addWarnings(to exchange: inout RequestState) {
    if let warnings = exchange.admission?.documentWarnings { exchange.warnings += warnings }
  }

  /// Returns nil for a request on a stored object, which the registry admits.
  private static func admissionRequest(of info: RequestInfo) -> AdmissionRequest? {
    guard let requested = info.resource, let resource = requested.resource else { return nil }
    let kind: Kind
    if requested.subresource.isEmpty {
      guard resource.storedKind == nil, resource.verbs.contains("create") else { return nil }
      kind = resource.kind
    } else {
      guard let served = resource.subresources.first(where: { $0.name == requested.subresource }),
        documentSubresources.contains(served.name)
      else { return nil }
      let (group, version, name) = KindReferenceParser.parse(served.kind)
      kind = Kind(group: group, version: version, name: name, plural: "", isNamespaced: true)
    }
    let isConnection = kind.name.hasSuffix("Options")
    guard isConnection || info.verb == .create else { return nil }
    guard resource.kind.isNamespaced != requested.namespace.isEmpty else { return nil }
    var request = AdmissionRequest(isConnection ? .connect : .create, resource.kind)
    (request.subresource, request.documentKind) = (requested.subresource, kind)
    (request.namespace, request.name) = (requested.namespace, requested.name)
    return request
  }

  private static let documentSubresources: Set = [
    "attach", "binding", "eviction", "exec", "portforward", "proxy", "token",
  ]

  private static func decodeBody(
    _ kind: Kind, of exchange: RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> JSONObject {
    let validation = try WriteOptions(exchange).fieldValidation
    var object = try RequestBodyDecoder(kind: kind, validation: validation).decode(exchange.request)
      .object
    (object["apiVersion"], object["kind"]) = (.string(kind.apiVersion), .string(kind.name))
    if let namespace = exchange.info.resource?.namespace, !namespace.isEmpty,
      object.metadata.json["namespace"] == nil
    {
      object.metadata.namespace = namespace
    }
    if kind.name == "TokenRequest" {
      object["spec"] = TokenRequestHandler.defaultedSpec(.init(object), serving.settings).value
    }
    return object
  }

  private static func rewriteRequest(
    _ exchange: inout RequestState, _ admission: AdmissionRequest, to document: JSONObject
  ) {
    let old = exchange.request
    var (target, fields, body) = (old.target, old.fields, old.body)
    if admission.operation == .connect {
      target = ConnectOptionsConverter.target(for: document, replacing: old.target, exchange.info)
    } else {
      fields = HeaderFields(old.fields.filter { $0.name != "content-type" })
      fields.append("content-type", "application/json")
      body = document.bytes
    }
    var request = APIRequest(method: old.method, target: target, fields: fields, body: body)
    (request.certificate, request.address) = (old.certificate, old.address)
    request.authority = old.authority
    exchange.replaceRequest(by: request)
  }
}
