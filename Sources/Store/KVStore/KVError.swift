public import EtcdAPI
public import Protobuf

/// The reason why a request was rejected. A rejected request has no effect.
public enum KVError: Error, Hashable, Sendable {
  case keyNotProvided
  /// `ignore_value` or `ignore_lease` was used on a missing key, or a Txn has an empty operation.
  case keyNotFound
  case valueProvided
  case leaseProvided
  case invalidSortOption
  case tooManyOperations
  case tooManyKeysScanned
  case duplicateKey
  case compacted
  case futureRevision
  case leaseNotFound
  case leaseExists
  case leaseTTLTooLarge
  case noSpace
  case corrupt
  case permissionDenied
  case auth(AuthError)
  case member(MemberChangeError)
  case importOutOfOrder
  /// The response is too large to send. Unlike with other errors, the transaction was executed.
  case responseTooLarge
  /// The body is not a valid request message for the method.
  case malformed(ProtobufError)
  case malformedCertificateRoles(CertificateRolesError)
}

extension KVError {
  /// The status for the client, with etcd's code and message (api/v3rpc/rpctypes).
  public var status: EtcdStatus {
    switch self {
    case .keyNotProvided: .keyNotProvided
    case .keyNotFound: .keyNotFound
    case .valueProvided: .valueProvided
    case .leaseProvided: .leaseProvided
    case .invalidSortOption: .invalidSortOption
    case .tooManyOperations: .tooManyOperations
    case .tooManyKeysScanned:
      EtcdStatus(
        code: 8,
        text: "the ranges of the transaction cover more than \(KeySpace.scannedKeysMin) keys; "
          + "use fewer or smaller ranges in one transaction")
    case .duplicateKey: .duplicateKey
    case .compacted: .compacted
    case .futureRevision: .futureRevision
    case .leaseNotFound: .leaseNotFound
    case .leaseExists: .leaseExists
    case .leaseTTLTooLarge: .leaseTTLTooLarge
    case .noSpace: .noSpace
    case .corrupt: .corrupt
    case .permissionDenied: .permissionDenied
    case .auth(let rejection): rejection.status
    case .member(let rejection): rejection.status
    case .importOutOfOrder: .importOutOfOrder
    case .responseTooLarge:
      EtcdStatus(
        code: 8,
        text: "the transaction was executed, but its response exceeds "
          + "\(ResponseWriter.bufferBytesMax >> 20) MiB; read fewer ranges in one transaction")
    // gRPC's own status for a message that it cannot decode.
    case .malformed(let error):
      EtcdStatus(code: 13, text: "grpc: error while unmarshalling request: \(error)")
    case .malformedCertificateRoles(let error):
      EtcdStatus(code: 3, text: "invalid certificate roles: \(error)")
    }
  }
}
