public import EtcdAPI
public import Protobuf

/// Why a request was refused. Nothing of it was done.
public enum KVError: Error, Hashable, Sendable {
  case keyNotProvided
  /// `ignore_value` or `ignore_lease` on a key that is not there, or an empty operation in a Txn.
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
  /// The one exception: the transaction was executed, and only its response is dropped.
  case responseTooLarge
  /// The body is not the message that the method takes.
  case malformed(ProtobufError)
  case malformedCertificateRoles(CertificateRolesError)
}

extension KVError {
  /// What the client sees: etcd's code and text (api/v3rpc/rpctypes).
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
    // gRPC's own answer to a message that it cannot read.
    case .malformed(let error):
      EtcdStatus(code: 13, text: "grpc: error while unmarshalling request: \(error)")
    case .malformedCertificateRoles(let error):
      EtcdStatus(code: 3, text: "invalid certificate roles: \(error)")
    }
  }
}
