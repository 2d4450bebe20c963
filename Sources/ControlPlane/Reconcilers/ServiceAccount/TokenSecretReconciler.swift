public import Base
import JSON
public import Objects
public import ReconcilerKit

/// Fills each Secret of the type `kubernetes.io/service-account-token` with a token, and deletes it
/// with its service account (kube-controller-manager's token controller).
public struct TokenSecretReconciler: Reconciler {
  public let name = "serviceaccount-token"
  public let collections: [KeyCollection] = [
    .objects(.event), .objects(.secret), .objects(.serviceAccount),
  ]
  private let certificates: String
  private let sign: Sign?

  /// Returns the token for claims in JSON; nil if signing fails.
  public typealias Sign = @Sendable (Bytes) -> String?

  private static let nameAnnotation = "kubernetes.io/service-account.name"
  private static let uidAnnotation = "kubernetes.io/service-account.uid"

  /// `certificates` is the PEM of the API servers' CA; it may be empty.
  public init(certificates: String, sign: Sign?) {
    (self.certificates, self.sign) = (certificates, sign)
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old, let key = object.objectKey, key.kind != .event else { return [] }
    // An update of a service account does not affect its Secrets.
    if key.kind == .serviceAccount, old?.meta.uid == new?.meta.uid { return [] }
    let secrets = key.kind == .secret ? [object] : view.members(of: .tokenSecrets(account: key))
    return secrets.filter { CoreV1.Secret($0).type == SecretTokenClaims.secretType }.map {
      .key($0.key)
    }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(let key) = key, let secret = view[key], !secret.meta.isBeingDeleted,
      CoreV1.Secret(secret).type == SecretTokenClaims.secretType
    else { return .nothing }
    let owner = secret.keyInSameNamespace(
      .serviceAccount, secret.meta.annotations[Self.nameAnnotation] ?? "")
    let (account, guards) = (view[owner], [StepPrecondition.unchangedOrAbsent(owner, in: view)])
    if let uid = secret.meta.annotations[Self.uidAnnotation], !uid.isEmpty, uid != account?.meta.uid
    {
      guard !view.isUnreadable(.object(owner)) else { return .nothing }
      return .singleWrite(.delete(secret), guards: guards)
    }
    // Do not delete the Secret yet, because the account may be in a later manifest of the same
    // `kubectl apply`.
    guard let account else { return .nothing }
    var updated = CoreV1.Secret(secret)
    if (updated.data["token"] ?? "").isEmpty {
      guard let token = sign?(SecretTokenClaims(secret: secret.meta, account: account.meta).bytes)
      else {
        let message =
          "cannot sign a token: check the controller manager's --service-account-private-key-file"
        return .recordingEvents([.warning(secret, "TokenNotCreated", message)], in: view)
      }
      updated.data["token"] = Base64.encode(Bytes(token))
    }
    if !certificates.isEmpty { updated.data["ca.crt"] = Base64.encode(Bytes(certificates)) }
    updated.data["namespace"] = Base64.encode(Bytes(secret.meta.namespace))
    updated.metadata.annotations[Self.uidAnnotation] = account.meta.uid
    return secret.isEquivalent(to: updated.json)
      ? .nothing
      : ReconcilePlan.singleWrite(.update(from: secret, to: updated.json), guards: guards)
  }
}
