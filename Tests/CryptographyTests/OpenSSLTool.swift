import Base
import Cryptography
import Linux
import Testing

/// Runs the openssl program as a reference implementation, in a temporary directory.
final class OpenSSLTool {
  let directory: String
  private let program: String

  struct Missing: Error, CustomStringConvertible {
    let description = "openssl is missing: apt-get install openssl"
  }

  init() throws {
    let path = Machine.environmentValue("PATH") ?? "/usr/bin:/bin"
    guard let program = Process.findExecutable("openssl", path: path) else { throw Missing() }
    self.program = program
    directory = "/tmp/keelson-crypto-\(Machine.processID)-\(Machine.randomUInt64())"
    try Files.makeDirectory(directory)
  }

  deinit {
    do {
      try Files.removeTree(directory)
    } catch {
      // A leftover directory under /tmp affects no test.
      return
    }
  }

  func path(_ name: String) -> String { directory + "/" + name }

  func write(_ name: String, _ bytes: Bytes) throws -> String {
    try Files.replace(path(name), with: bytes)
    return path(name)
  }

  func run(_ arguments: [String]) throws -> (output: String, code: Int32) {
    let pipe = try Pipe()
    var specification = ProcessSpecification(program, arguments)
    specification.descriptors = [nil, pipe.writer.rawValue, pipe.writer.rawValue]
    specification.directory = directory
    let process = try Process.spawn(specification)
    let output = try pipe.takeReader().readToEnd()
    return (output.text, try process.wait().shellCode)
  }
}
