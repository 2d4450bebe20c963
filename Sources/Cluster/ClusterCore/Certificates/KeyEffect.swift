public import Base

/// The effects that use private keys or parse certificates.
public enum KeyEffect: Sendable {
  /// Sets `nonce` to 64 random hexadecimal digits.
  case generateNonce
  /// Signs and rotates with this host's CA keys. Sets `certificates.outcome`.
  case sync(ClusterPlan, CertificateSyncOptions)
  /// Like `sync` on a copy of the CAs, which becomes `certificates.authorities`.
  case stage(ClusterPlan, SharedCAs, CertificateSyncOptions)
  /// Creates the missing CAs, and encrypts their keys with a new cluster key.
  case createCAs(ClusterPlan)
  /// Sets `certificates.authorities` to this host's copy.
  case readCAs
  /// Saves the CAs and writes their files, unless this host has a later generation.
  case saveCAs(SharedCAs, replacesNewer: Bool = false)
  /// Throws if this host has a cluster key that does not decrypt the CAs.
  case verifyCAs(SharedCAs)
  /// Sets `certificates.rotations`.
  case readRotations(ClusterPlan)
  /// Sets `certificates.nextRenewal` and `certificates.hasAllNames`.
  case checkRenewal(ClusterPlan)
  /// Sets `certificates.hasHostUID` and `certificates.usesCurrentSigners`.
  case checkIssuers(ClusterPlan)
  /// Sets `certificates.offered` from a PEM bundle.
  case parseCAs(String)
  case writeDenyLists(ClusterPlan)
  /// Creates the keys for new certificates. Sets `certificates.publicKeys`.
  case generateKeys
  /// Throws a `HostList.Rejection` if a key is invalid.
  case checkPublicKeys(HostPublicKeys)
  /// Signs the certificates for another host's keys. Sets `certificates.issued`.
  case issue([LeafCertificateSpec], HostPublicKeys, SharedCAs, validity: Duration)
  /// Saves the certificates, by name, with the keys of `generateKeys`.
  case saveLeaves(ClusterPlan, [String: String])
  /// Encrypts or decrypts `contents` with the cluster key.
  case seal, unseal
  /// Replaces `contents` with its SHA-256 digest in hexadecimal digits.
  case hash
}

/// The public keys, in PEM, for which a host requests certificates. The DNS server has its own,
/// because it could otherwise use the host's other certificates, which are public.
public typealias HostPublicKeys = (host: String, dns: String?)

extension HostState {
  public struct Certificates: Sendable {
    public var outcome = CertificateOutcome()
    public var authorities: SharedCAs?
    public var rotations: [CARotationState] = []
    /// Nil if a certificate must be renewed now.
    public var nextRenewal: WallTime?
    /// Stored format: a certificate may lack a node's address and the host's uid.
    public var hasAllNames = true
    public var hasHostUID = true
    public var usesCurrentSigners = true
    public var offered: [(fingerprint: String, pem: Bytes, created: WallTime)] = []
    public var publicKeys: HostPublicKeys = ("", nil)
    /// Certificates in PEM, by name.
    public var issued: [String: String] = [:]
  }
}
