public import Base
import Cryptography
import JSON
import Linux

/// Lists this host's certificates with their validity periods. It never opens private key files.
public enum CertificateReport: Sendable {
  /// Read every `.crt` file in this directory, recursively.
  case directory(String)
  case files([String])

  /// A function that returns the state that `keelson status` reports for a certificate with these
  /// dates.
  public typealias Check = @Sendable (_ notBefore: WallTime, _ notAfter: WallTime) -> String

  func json(_ check: Check) throws(Errno) -> JSONValue {
    let rows: [JSONValue] =
      switch self {
      case .directory(let path): try Self.certificateRows(below: path, prefix: "", check)
      case .files(let paths): paths.flatMap { Self.certificateRows(ofFile: $0, named: $0, check) }
      }
    return ["host": .string(try Machine.hostName()), "certificates": .array(rows)]
  }

  private static func certificateRows(below directory: String, prefix: String, _ check: Check)
    throws(Errno) -> [JSONValue]
  {
    var found: [JSONValue] = []
    for entry in try Files.list(directory).sorted() {
      let path = "\(directory)/\(entry)"
      if entry.hasSuffix(".crt") {
        found += certificateRows(ofFile: path, named: prefix + entry.dropLast(".crt".count), check)
      } else if Files.exists(path + "/.") {
        found += try certificateRows(below: path, prefix: "\(prefix)\(entry)/", check)
      }
    }
    return found
  }

  /// Returns a row for each certificate in a file. A CA's file has two certificates during a
  /// rotation.
  private static func certificateRows(ofFile path: String, named name: String, _ check: Check)
    -> [JSONValue]
  {
    do {
      let certificates = try Certificate.parseAll(inPEM: Files.read(path))
      let latest = certificates.filter { $0.isSigned(by: $0) }.max { $0.notAfter < $1.notAfter }
      return certificates.map { certificate -> JSONValue in
        // Use the dates of the newest CA certificate for any unexpired one, because an approaching
        // expiry is harmless once a replacement exists.
        let isSelfSigned = certificate.isSigned(by: certificate)
        let checked =
          isSelfSigned && certificate.notAfter > Machine.wallTime()
          ? latest ?? certificate : certificate
        return [
          "name": .string(name), "subject": .string(certificate.identity?.commonName ?? ""),
          "isSelfSigned": .bool(isSelfSigned),
          "state": .string(check(checked.notBefore, checked.notAfter)),
          "notBefore": .string(certificate.notBefore.rfc3339),
          "notAfter": .string(certificate.notAfter.rfc3339),
        ]
      }
    } catch {
      return [["name": .string(name), "failure": .string("\(error)")]]
    }
  }
}
