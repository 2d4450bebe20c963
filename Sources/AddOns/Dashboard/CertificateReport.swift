import Base
import Crypto
import JSON
import Linux

/// Lists certificates of this host with their lifetimes. It opens no file of a key.
public enum CertificateReport: Sendable {
  /// Every `.crt` file in this folder and below it is read.
  case folder(String)
  /// These files are read.
  case files([String])

  func json() throws(Errno) -> JSONValue {
    let rows: [JSONValue] =
      switch self {
      case .folder(let path): try Self.rows(below: path, prefix: "")
      case .files(let paths): paths.flatMap { Self.rows(ofFile: $0, named: $0) }
      }
    return ["host": .string(try Machine.hostName()), "certificates": .array(rows)]
  }

  private static func rows(below folder: String, prefix: String) throws(Errno) -> [JSONValue] {
    var found: [JSONValue] = []
    for entry in try Files.list(folder).sorted() {
      let path = "\(folder)/\(entry)"
      if entry.hasSuffix(".crt") {
        found += rows(ofFile: path, named: prefix + entry.dropLast(".crt".count))
      } else if Files.exists(path + "/.") {
        found += try rows(below: path, prefix: "\(prefix)\(entry)/")
      }
    }
    return found
  }

  /// The file of a CA holds two certificates during a rollover.
  private static func rows(ofFile path: String, named name: String) -> [JSONValue] {
    do {
      return try Certificate.all(inPEM: Files.read(path)).map { certificate -> JSONValue in
        [
          "name": .string(name), "subject": .string(certificate.identity?.commonName ?? ""),
          "isSelfSigned": .bool(certificate.isSigned(by: certificate)),
          "notBefore": .string(certificate.notBefore.rfc3339),
          "notAfter": .string(certificate.notAfter.rfc3339),
        ]
      }
    } catch {
      return [["name": .string(name), "failure": .string("\(error)")]]
    }
  }
}
