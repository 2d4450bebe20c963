import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Registry

/// Checks a write to a CertificateSigningRequest against its signer and subject, which RBAC on the
/// request path cannot see.
struct SigningAdmission {
  let user: UserInfo
  let serving: ServerContext

  /// Throws 403. `object` is the request as it would be written.
  func admitWrite(_ object: JSONObject, _ key: ObjectKey, _ aspect: ObjectPart) throws(APIStatus) {
    let request = SigningRequest(object)
    let reason =
      if let old = serving.view[key] {
        rejectionReason(ofChanging: SigningRequest(old.json), to: request, aspect)
      } else {
        rejectionReason(ofNew: request)
      }
    if let reason { throw APIStatus(.forbidden(key.kind, name: key.name, reason: reason)) }
  }

  private func rejectionReason(ofNew request: SigningRequest) -> String? {
    switch request.signer {
    case .client:
      guard request.requestedNames()?.organizations.contains("system:masters") == true else {
        return nil
      }
      return "use of \(request.signerName) signer with system:masters group is not allowed"
    case .nodeClient, .nodeServing:
      guard user.node != nil,
        request.requestedNames()?.commonName.hasSameBytes(of: user.name) != true
      else {
        return nil
      }
      return "can only create a node CSR with CN=\(user.name)"
    case nil: return nil
    }
  }

  private func rejectionReason(
    ofChanging old: SigningRequest, to new: SigningRequest, _ aspect: ObjectPart
  ) -> String? {
    guard
      aspect == .approval || new.conditions != old.conditions || new.certificate != old.certificate
    else { return nil }
    let verb = aspect == .approval ? "approve" : "sign"
    let domainWildcard = "\(old.signerName.prefix { $0 != "/" })/*"
    let isPermitted = [old.signerName, domainWildcard].contains { name in
      let signer = AccessAttributes.ResourceAttributes(
        group: Kind.certificateSigningRequest.group, plural: "signers", name: name)
      return serving.access.allows(user, AccessAttributes(verb: verb, .resource(signer)))
    }
    guard !isPermitted else { return nil }
    return
      "user not permitted to \(verb) requests with signerName \(GoStringFormatting.quoted(old.signerName))"
  }
}
