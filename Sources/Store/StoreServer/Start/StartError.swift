import Base
package import Cryptography
package import KVStore
package import Linux
package import StoreServerCore
import WAL

/// Why a member did not start, or had to stop.
package enum StartError: Error {
  case cannotListen(String, Errno)
  case noAddress(String)
  case dataDirectory(String, Errno)
  /// Another process has the data directory open.
  case inUse(String)
  case wal(String, WALDirectoryError)
  /// `--initial-cluster-state existing` was given with an empty data directory.
  case noExistingData(String)
  /// No member of `--initial-cluster` responded. The strings are the reasons.
  case noMemberResponded([String])
  /// The cluster has no member with these peer URLs.
  case notAdded(name: String, peerURLs: String)
  /// The data directory is empty, but this member has participated in the cluster before.
  case alreadyBootstrapped(name: String)
  /// The data directory is outdated, and the other members have not replaced this member.
  case notReplaced(String)
  case noDataForNewCluster(String)
  /// `--force-new-cluster` was given while the members at these peer URLs are running.
  case quorumNotLost(running: [String])
  /// The data directory is in etcd's format.
  case etcdDataDirectory(String)
  case peersDamaged(String)
  /// The data is damaged, and there is no other member to repair it from.
  case damagedWithoutPeers(MemberError, directory: String)
  case damagedAndRemoved(String)
  case roles(path: String, Errno)
  case rolesInvalid(path: String, CertificateRolesError)
  case keyFile(String, KeyFile.Failure)
  case tls(CryptoError)
  case member(MemberError, directory: String)
  case system(String, Errno)
}

extension StartError {
  package var description: String {
    switch self {
    case .cannotListen(let url, .addressInUse):
      "listen \(url): address already in use. Stop the process that uses this address, or "
        + "choose other URLs."
    case .cannotListen(let url, .exists):
      "listen \(url): the file exists and is not a socket. Remove it, or choose another path."
    case .cannotListen(let url, let error): "listen \(url): \(error)"
    case .noAddress(let url): "listen \(url): the host name does not resolve to an address"
    case .dataDirectory(let path, .noSpace):
      "data directory \(path): no space left on device. Free some space and start again."
    case .dataDirectory(let path, let error):
      "data directory \(path): \(error). It must be a directory that is writable by this user."
    case .inUse(let path):
      "directory \(path) is in use by another process. Each member needs its own directory."
    case .wal(let path, let fault): fault.description(of: path) + " Nothing was changed."
    case .noExistingData(let path):
      "data directory \(path) contains no member data, but --initial-cluster-state is "
        + "\"existing\". Specify the data directory of an existing member, list the members to "
        + "join in --initial-cluster, or start a new cluster with --initial-cluster-state new."
    case .noMemberResponded(let failures):
      "cannot join the cluster: no member in --initial-cluster is responding: "
        + failures.joined(separator: "; ")
    case .notAdded(let name, let urls):
      "cannot join the cluster: no member has the peer URLs \(urls). Add this member first: "
        + "keelson store member add \(name) --peer-urls \(urls)"
    case .alreadyBootstrapped(let name):
      "member has already been bootstrapped, and its data directory is empty. "
        + Self.replacementAdvice(of: name)
    case .notReplaced(let path):
      "data directory \(path) is damaged or outdated, and the other members could not replace "
        + "this member because they need a quorum. Start the other members, then start this one "
        + "again. If they are permanently lost, start the member that has the newest data with "
        + "--force-new-cluster."
    case .noDataForNewCluster(let path):
      "data directory \(path) contains no member data, so --force-new-cluster would create an "
        + "empty store. Specify the data directory of a surviving member, or restore a backup."
    case .quorumNotLost(let running):
      "--force-new-cluster would remove running members (\(running.joined(separator: ", "))) and "
        + "lose their newest writes. The cluster has a quorum: start this member without the flag. "
        + "To discard the others, stop them first. Nothing was changed."
    case .etcdDataDirectory(let path):
      "data directory \(path) is in etcd's format. Create a new data directory from a "
        + "snapshot, or from member/snap/db, with 'keelson store snapshot restore'. Nothing was "
        + "changed."
    case .peersDamaged(let path): "\(path) is damaged. " + Self.lostMemberAdvice
    case .damagedWithoutPeers(let error, let directory):
      Self.errorMessage(of: error, directory) + Self.adviceWithoutPeers(for: error)
    case .damagedAndRemoved(let path):
      "this member was removed from the cluster. To join again, empty the data directory \(path)."
    case .roles(let path, let error): "--certificate-roles \(path): \(error)"
    case .rolesInvalid(let path, let error):
      "--certificate-roles \(path) is not a valid certificate roles file: \(error)"
    case .keyFile(let path, let fault): "--encryption-key-file \(path): \(fault)"
    case .tls(let error): "cannot set up TLS: \(Self.errorMessage(of: error))"
    case .member(let error, let directory): Self.errorMessage(of: error, directory)
    case .system(let operation, let error): "\(operation): \(error)"
    }
  }

  private static func errorMessage(of error: CryptoError) -> String {
    switch error {
    case .file(let path, let role, let reason):
      "cannot use the \(role.rawValue) file \(path): \(reason)"
    case .encryptedKey(let path):
      "cannot use the private key \(path): \(CryptoError.encryptedKeyReason(path))"
    case .keyMismatch(let certificate, let key):
      "the certificate \(certificate) does not match the private key \(key)"
    case .notPEM(let reason): "invalid PEM data: \(reason)"
    case .invalidProfile(let reason): "cannot generate a certificate: \(reason)"
    case .invalidPolicy(let reason): reason
    case .library(let reason): "OpenSSL: \(reason)"
    }
  }

  static func adviceWithoutPeers(for error: MemberError) -> String {
    let advice =
      " There is no other member to repair it from. Restore a backup with 'keelson restore', or a "
      + "snapshot with 'keelson store snapshot restore' (see 'keelson help backups')."
    guard let position = error.logPosition else { return advice }
    return advice
      + " To keep the writes before the damage and lose all later ones, run 'keelson up' or the "
      + "member's usual command once with --discard-log-from=\(position)"
  }

  static func errorMessage(of error: MemberError, _ directory: String) -> String {
    switch error {
    case .otherCluster(let found, let expected):
      "data directory \(directory) belongs to cluster \(String(found, radix: 16)), but "
        + "--initial-cluster and --initial-cluster-token specify cluster "
        + "\(String(expected, radix: 16)). Correct these flags, or use another --data-dir. A "
        + "member that was removed and added again needs an empty directory. Nothing was changed."
    case .otherMember(let found, let expected):
      "data directory \(directory) belongs to member \(found), not to \(expected). "
        + "Correct --name, the peer URLs or --data-dir. Nothing was changed."
    case .identityLost(let remains):
      "data directory \(directory) contains \(remains.text), but its member identity file "
        + "(\"member\") is missing. " + lostMemberAdvice
    case .corrupt(let file, let offset):
      "\(directory)/\(file.text) is damaged\(offset > 0 ? " at byte \(offset)" : "")."
        + (error.damagedPart == nil ? " " + lostMemberAdvice : "")
    case .missing(let file): "\(directory)/\(file.text) is missing."
    case .unknownVersion(let file, let version):
      "\(directory)/\(file.text) has format version \(version), which this version of Keelson "
        + "does not support. Use the version that wrote the file."
    case .keyMissing(let file, let key):
      "\(directory)/\(file.text) is encrypted with the key \(Hex.zeroPadded(key)), which is not in "
        + "--encryption-key-file. Specify a file that contains this key on any line. Nothing was "
        + "changed."
    case .state(let error):
      "data directory \(directory): the checkpoint (the on-disk copy of the data) cannot be "
        + "read: \(error). " + lostMemberAdvice
    case .log(let error): errorMessage(of: error, directory)
    case .disk(let error): errorMessage(of: error, directory)
    }
  }

  private static func errorMessage(of error: WALError, _ directory: String) -> String {
    switch error {
    case .missing(let subdirectory):
      "\(directory)/\(subdirectory.text) contains no write-ahead log."
    case .corrupt(let file, _, .missingSegment): "\(directory)/\(file.text) is missing."
    case .corrupt(let file, let offset, let damage):
      "\(directory)/\(file.text) is damaged at byte \(offset) (\(damage)), in data that was "
        + "already synced to disk."
    case .unknownVersion(let file, let version):
      "\(directory)/\(file.text) has format version \(version), which this version of Keelson "
        + "does not support. Use the version that wrote the file."
    case .poisoned: "the write-ahead log in \(directory) is unusable after an earlier failure"
    case .disk(let error): errorMessage(of: error, directory)
    }
  }

  static func errorMessage(of error: DiskError, _ directory: String) -> String {
    switch error {
    case .noSpace(let file):
      "\(directory)/\(file.text): no space left on device. Free some space and start again; no "
        + "acknowledged write is lost."
    case .notFound(let file): "\(directory)/\(file.text): no such file"
    case .failed(let file, let number):
      "\(directory)/\(file.text): \(Errno(rawValue: number)). Check the disk (dmesg, smartctl)."
    }
  }

  static func replacementAdvice(of name: String) -> String {
    "Run 'keelson store member replace \(name)' with --endpoints set to a healthy member. "
      + "Then start this member with an empty data directory; it copies the data from the "
      + "other members."
  }

  private static let lostMemberAdvice =
    "This member cannot start, because the damaged data may include Raft votes and "
    + "acknowledged writes. " + replacementAdvice(of: "NAME")
    + " If there are no other members, restore a backup. Nothing was changed."
}
