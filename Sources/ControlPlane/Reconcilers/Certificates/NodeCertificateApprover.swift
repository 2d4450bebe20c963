import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit
import Registry

/// Approves requests for nodes' client certificates where RBAC lets the requester create
/// `certificatesigningrequests/nodeclient`, or `selfnodeclient` for a renewal of its own name.
///
/// A request for the name of an existing Node is denied unless that node sent it. Otherwise a
/// bootstrap token would give access to the Secrets of every node.
public struct NodeCertificateApprover: Reconciler {
  public let name = "csrapproving"
  public let electsLeader = true
  public let collections: [Collection] = [
    .objects(.certificateSigningRequest), .objects(.clusterRole), .objects(.clusterRoleBinding),
    .objects(.node),
  ]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard [.clusterRole, .clusterRoleBinding].contains(new?.objectKey?.kind) else {
      return SigningRequest.keys(of: new)
    }
    return view.objects(.certificateSigningRequest)
      .filter { Self.awaitsApproval(SigningRequest($0.json)) }.map { .key($0.key) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard let stored = SigningRequest.stored(at: key, in: view) else { return .nothing }
    let request = SigningRequest(stored.json)
    guard Self.awaitsApproval(request), let names = request.names(),
      SignerPolicy.violation(of: .nodeClient, to: names, usages: request.usages) == nil
    else { return .nothing }
    let isRenewal = CertificatesV1.CertificateSigningRequest(stored).spec.username.hasBytes(
      of: names.commonName)
    let renewalGrant = isRenewal ? Self.grant(of: "selfnodeclient", to: stored, in: view) : nil
    guard let grant = renewalGrant ?? Self.grant(of: "nodeclient", to: stored, in: view) else {
      return .nothing
    }
    let name = names.commonName.removingPrefix("system:node:") ?? ""
    let node = ObjectKey(.node, name: name)
    if !isRenewal, view[node] != nil {
      let denied = SigningRequest.Decision.denied.added(
        to: stored, reason: "NodeExists",
        message: "The Node \(name) already exists. Delete it first, or use another name.")
      return Plan([Step([.updateSubresource(from: stored, to: denied, .approval)])])
    }
    let clientKind = renewalGrant == nil ? "kubelet" : "self kubelet"
    let approved = SigningRequest.Decision.approved.added(
      to: stored, reason: "AutoApproved",
      message: "Auto approving \(clientKind) client certificate after SubjectAccessReview.")
    // The view may still contain a permission that has been revoked.
    let guards = grant.map(Guard.unchanged) + (isRenewal ? [] : [Guard.absent(.object(node))])
    return Plan([Step([.updateSubresource(from: stored, to: approved, .approval)], guards: guards)])
  }

  private static func awaitsApproval(_ request: SigningRequest) -> Bool {
    request.signer == .nodeClient && request.isPending && request[.approved] == nil
  }

  /// Finds a binding and its role that let the requester create the subresource.
  private static func grant(
    of subresource: String, to request: StoredObject, in view: ClusterView
  ) -> [StoredObject]? {
    let kind = Kind.certificateSigningRequest
    let attributes = AccessAttributes(
      verb: "create",
      .resource(.init(group: kind.group, plural: kind.plural, subresource: subresource)))
    let requester = CertificatesV1.CertificateSigningRequest(request).spec
    for binding in view.objects(.clusterRoleBinding) {
      let fields = RBACV1.ClusterRoleBinding(binding)
      guard fields.subjects.contains(where: requester.isRequester(by:)),
        let role = view[ObjectKey(.clusterRole, name: fields.roleRef.name)],
        PolicyRule.rules(of: role.json).contains(where: { $0.allows(attributes) })
      else { continue }
      return [binding, role]
    }
    return nil
  }
}

extension CertificatesV1.CertificateSigningRequestSpec {
  fileprivate func isRequester(by subject: RBACV1.Subject) -> Bool {
    guard !subject.name.isEmpty, !username.isEmpty else { return false }
    switch subject.kind {
    case "User": return username.hasBytes(of: subject.name)
    case "Group": return groups.contains { $0.hasBytes(of: subject.name) }
    case "ServiceAccount":
      return username.hasBytes(of: "system:serviceaccount:\(subject.namespace):\(subject.name)")
    default: return false
    }
  }
}
