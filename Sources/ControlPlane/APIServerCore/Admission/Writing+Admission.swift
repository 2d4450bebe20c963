import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Passes the attributes of a client's write that webhooks and policies need to the registry.
extension WriteRequest {
  mutating func prepareAdmission(_ exchange: inout RequestState) throws(APIStatus) {
    guard !serving.view.admission.isEmpty, let user = exchange.user else { return }
    let subresource = exchange.info.resource?.subresource ?? ""
    // `UnstoredObjectAdmission` has already admitted bindings and evictions, in the form in which
    // the client sent them.
    guard subresource != "binding", subresource != "eviction" else {
      context.admission.isExempt = true
      return
    }
    var fresh = context
    context = exchange.admissionContext(as: user, serving, &fresh)
    var server = context.admission.server
    server?.resource = target.served
    server?.options = try exchange.admissionOptions()
    server?.isDeleteCollection = exchange.info.verb == .deletecollection
    context.admission.server = server
    admitsAsScale = subresource == "scale"
    context.admission.isExempt = admitsAsScale
  }

  /// Admits a replica update as an update of a Scale object, and returns the intents after webhook
  /// mutation.
  mutating func admitAsScaleUpdate(_ intents: [WriteIntent]) throws(WriteRejection) -> [WriteIntent]
  {
    guard case .update(let current, var desired)? = intents.first else { return intents }
    var request = AdmissionRequest(.update, target.served)
    (request.subresource, request.documentKind) = ("scale", Scale.kind)
    (request.namespace, request.name) = (target.namespace, target.name)
    request.user = context.admission.user ?? .null
    request.options = context.admission.server?.options ?? JSONObject()
    request.isDryRun = request.options["dryRun"] != nil
    request.oldObject = ObjectPart.scale.servedRepresentation(current.versionedJSON, target)
    if desired.metadata.json["resourceVersion"] == nil {
      desired.metadata.resourceVersion = String(current.modRevision)
    }
    request.object = ObjectPart.scale.servedRepresentation(desired, target)
    var chain = AdmissionChain(request, in: serving.view, server: context.admission.server)
    guard
      let scale = try chain?.admitUnstoredObject(notes: &context.admission.warningsAndAnnotations),
      scale["spec"] != request.object?["spec"]
    else { return intents }
    do {
      return [try ObjectPart.scale.writeIntent(from: current, to: scale, target)]
    } catch {
      throw .denied(AdmissionDenial(status: error.json))
    }
  }
}

extension RequestState {
  func admissionOptions() throws(APIStatus) -> JSONObject {
    guard info.verb == .delete || info.verb == .deletecollection else {
      var options = JSONObject()
      if !info.target.values(of: "dryRun").isEmpty { options["dryRun"] = ["All"] }
      for name in ["fieldManager", "fieldValidation"] {
        options[name] = info.target[name].map(JSONValue.string)
      }
      return options
    }
    let deletion = try DeleteRequest(self)
    var options = MetaV1.DeleteOptions(deletion.options.json)
    let preconditions = MetaV1.Preconditions {
      ($0.uid, $0.resourceVersion) = (deletion.uid, deletion.resourceVersion)
    }
    if !preconditions.isEmpty { options.preconditions = preconditions }
    if deletion.isDryRun { options.dryRun = ["All"] }
    return options.json
  }
}
