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
  public let collections: [KeyCollection] = [
    .objects(.certificateSigningRequest), .objects(.clusterRole), .objects(.clusterRoleBinding),
    .objects(.node),
  ]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard [.clusterRole, .clusterRoleBinding].contains(new?.objectKey?.kind) else {
      return SigningRequest.workKeys(of: new)
    }
    return view.objects(.certificateSigningRequest)
      .filter { Self.awaitsApproval(SigningRequest($0.json)) }.map { .key($0.key) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard let stored = view.activeObject(.certificateSigningRequest, at: key) else {
      return .nothing
    }
    let request = SigningRequest(stored.json)
    guard Self.awaitsApproval(request), let names = request.requestedNames(),
      SignerPolicy.violation(of: .nodeClient, to: names, usages: request.usages) == nil
    else { return .nothing }
    let requester = CertificatesV1.CertificateSigningRequest(stored).spec
    let isRenewal = requester.username.hasSameBytes(of: names.commonName)
    let renewalGrant =
      isRenewal ? requester.authorizingBindingAndRole(for: "selfnodeclient", in: view) : nil
    guard
      let grant = renewalGrant ?? requester.authorizingBindingAndRole(for: "nodeclient", in: view)
    else {
      return .nothing
    }
    let name = names.commonName.removingPrefix("system:node:") ?? ""
    let node = ObjectKey(.node, name: name)
    if !isRenewal, view[node] != nil {
      let denied = SigningRequest.Decision.denied.addingCondition(
        to: stored, reason: "NodeExists",
        message: "The Node \(name) already exists. Delete it first, or use another name.")
      return .singleWrite(.updateSubresource(from: stored, to: denied, .approval))
    }
    let clientKind = renewalGrant == nil ? "kubelet" : "self kubelet"
    let approved = SigningRequest.Decision.approved.addingCondition(
      to: stored, reason: "AutoApproved",
      message: "Auto approving \(clientKind) client certificate after SubjectAccessReview.")
    // The cache may still contain a permission that has been revoked.
    let guards =
      grant.map(StepPrecondition.unchanged)
      + (isRenewal ? [] : [StepPrecondition.absent(.object(node))])
    return .singleWrite(.updateSubresource(from: stored, to: approved, .approval), guards: guards)
  }

  private static func awaitsApproval(_ request: SigningRequest) -> Bool {
    request.signer == .nodeClient && request.isPending && request[.approved] == nil
  }

}

extension CertificatesV1.CertificateSigningRequestSpec {
  /// Finds a binding and its role that let the requester create the subresource.
  fileprivate func authorizingBindingAndRole(for subresource: String, in view: ClusterView)
    -> [StoredObject]?
  {
    let kind = Kind.certificateSigningRequest
    let attributes = AccessAttributes(
      verb: "create",
      .resource(.init(group: kind.group, plural: kind.plural, subresource: subresource)))
    for binding in view.objects(.clusterRoleBinding) {
      let fields = RBACV1.ClusterRoleBinding(binding)
      guard fields.subjects.contains(where: isRequesterMatched(by:)),
        let role = view[ObjectKey(.clusterRole, name: fields.roleRef.name)],
        PolicyRule.rules(of: role.json).contains(where: { $0.allows(attributes) })
      else { continue }
      return [binding, role]
    }
    return nil
  }

  private func isRequesterMatched(by subject: RBACV1.Subject) -> Bool {
    guard !subject.name.isEmpty, !username.isEmpty else { return false }
    switch subject.kind {
    case "User": return username.hasSameBytes(of: subject.name)
    case "Group": return groups.contains { $0.hasSameBytes(of: subject.name) }
    case "ServiceAccount":
      return username.hasSameBytes(of: "system:serviceaccount:\(subject.namespace):\(subject.name)")
    default: return false
    }
  }
}
