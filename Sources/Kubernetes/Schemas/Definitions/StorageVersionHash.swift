import Base
import Objects

/// The hash by which discovery shows that a kind's storage version has changed. Tools that migrate
/// storage compare it across clusters (apiserver discovery.StorageVersionHash).
enum StorageVersionHash {
  static func hash(of kind: Kind) -> String {
    Base64.encode(SHA256.hash("\(kind.apiVersion)/\(kind.name)").prefix(8))
  }
}
