import Base
import Cryptography
import Linux

/// A temporary directory that is removed when this object is released.
final class TemporaryDirectory {
  let path: String

  init() throws {
    path = "/tmp/keelson-test-\(Machine.processID)-\(Machine.randomUInt64())"
    try Files.makeDirectory(path)
  }

  deinit {
    do {
      try Files.removeTree(path)
    } catch {
      // A leftover directory under /tmp does not affect other tests.
      return
    }
  }

  func file(_ name: String) -> String { path + "/" + name }
}

/// A test CA and the certificates that it issues, stored as files.
final class TestCertificates {
  let directory: TemporaryDirectory
  let authority: CertificateAuthority
  let authorityFile: String

  init(_ name: String = "test CA") throws {
    directory = try TemporaryDirectory()
    authority = try CertificateAuthority.create(
      commonName: name, now: Machine.wallTime(), validity: .seconds(3600))
    authorityFile = directory.file("ca.crt")
    try Files.replace(authorityFile, with: authority.certificate.pem())
  }

  /// Issues a certificate and writes it and its key as `name`.crt and `name`.key.
  func issue(_ profile: CertificateProfile, as name: String) throws -> TLSCredentials {
    let certified = try authority.issue(profile)
    let credentials = TLSCredentials(
      certificateFile: directory.file(name + ".crt"), privateKeyFile: directory.file(name + ".key"))
    try Files.replace(credentials.privateKeyFile, with: certified.key.pem())
    try Files.replace(credentials.certificateFile, with: certified.certificate.pem())
    return credentials
  }

  /// Issues a server certificate for localhost and 127.0.0.1.
  func server(as name: String = "server") throws -> TLSCredentials {
    try issue(
      CertificateProfile(
        commonName: name, usage: .server, hostNames: ["localhost"], addresses: ["127.0.0.1"],
        now: Machine.wallTime(), validity: .seconds(3600)), as: name)
  }

  func client(
    _ commonName: String = "n1", organizations: [String] = ["node"], as name: String = "client"
  ) throws -> TLSCredentials {
    try issue(
      CertificateProfile(
        commonName: commonName, organizations: organizations, usage: .client,
        now: Machine.wallTime(), validity: .seconds(3600)), as: name)
  }
}
