import Base
import EtcdAPI
import KVStore

extension StoreMember {
  /// Rejects a put by the controller manager to a key that belongs to a node.
  ///
  /// The controller manager's role covers all of `/nodes/`, because it writes the keys with every
  /// node's desired state and deletes the reports of removed nodes. The check runs before the
  /// proposal, so members of different versions still apply the log alike.
  func rejectControllerWriteToNodeKey(
    _ identity: ClientIdentity?, _ kind: KVCommand.Kind, _ body: Bytes
  ) throws(KVError) {
    guard let identity, kind == .put || kind == .transaction,
      keySpace.hasRole(identity, among: ["controller-manager"]),
      !keySpace.hasRole(identity, among: [CertificateRoles.node])
    else { return }
    let isForged =
      kind == .put
      ? keySpace.isOwnedByNode(try RequestValidator.decode(body, as: PutRequest.self).key)
      : putsNodeKey(try RequestValidator.decode(body, as: TxnRequest.self))
    if isForged { throw .permissionDenied }
  }

  /// Whether either branch puts a key that belongs to a node. The decoder's nesting limit bounds
  /// the recursion.
  private func putsNodeKey(_ transaction: TxnRequest) -> Bool {
    (transaction.success + transaction.failure).contains { operation in
      switch operation.request {
      case .put(let put): keySpace.isOwnedByNode(put.key)
      case .txn(let nested): putsNodeKey(nested)
      case .range, .deleteRange, nil: false
      }
    }
  }
}
