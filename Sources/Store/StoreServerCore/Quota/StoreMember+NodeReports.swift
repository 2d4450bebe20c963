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
    _ identity: ClientIdentity?, _ kind: KVCommand.Kind, _ body: Bytes, transaction: TxnRequest?
  ) throws(KVError) {
    guard let identity, kind == .put || kind == .transaction,
      keySpace.hasRole(identity, among: Self.controllerRoles),
      !keySpace.hasRole(identity, among: [CertificateRoles.node])
    else { return }
    let isForged: Bool
    if kind == .put {
      isForged = keySpace.isOwnedByNode(try RequestValidator.decode(body, as: PutRequest.self).key)
    } else if let transaction {
      isForged = putsNodeKey(transaction)
    } else {
      isForged = putsNodeKey(try RequestValidator.decode(body, as: TxnRequest.self))
    }
    if isForged { throw .permissionDenied }
  }

  private static let controllerRoles: [Bytes] = ["controller-manager"]

  /// Whether either branch puts a key that belongs to a node. The decoder's nesting limit bounds
  /// the recursion.
  private func putsNodeKey(_ transaction: TxnRequest) -> Bool {
    transaction.success.contains { putsNodeKey($0) }
      || transaction.failure.contains { putsNodeKey($0) }
  }

  private func putsNodeKey(_ operation: RequestOp) -> Bool {
    switch operation.request {
    case .put(let put): keySpace.isOwnedByNode(put.key)
    case .txn(let nested): putsNodeKey(nested)
    case .range, .deleteRange, nil: false
    }
  }
}
