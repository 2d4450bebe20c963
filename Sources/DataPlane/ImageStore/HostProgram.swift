import Base
import ImageStoreCore
import Linux

/// A program on this host that is run for its output.
struct HostProgram {
  let path: String

  static let defaultSearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

  /// Finds the program by name or path. If it is missing, the error suggests the Debian `package`.
  init(_ name: String, package: String? = nil) throws(ImageError) {
    let directories = (Machine.environmentValue("PATH") ?? "") + ":" + Self.defaultSearchPath
    guard let found = Process.findExecutable(name, path: directories) else {
      let advice = package.map { "; install it with 'apt-get install \($0)'" } ?? ""
      throw .host(action: "find \(name)", reason: "program not found" + advice)
    }
    path = found
  }

  /// Runs the program to completion. Returns its error message, or nil if it succeeds.
  func run(
    _ arguments: [String], input: Int32? = nil, output: (Bytes) throws -> Void
  ) throws -> String? {
    let results = try Pipe()
    let errors = try Pipe()
    // The error output is only read at the end, and must not block the program.
    try errors.writer.setNonblocking()
    var specification = ProcessSpecification(path, arguments)
    specification.descriptors = [input, results.writer.rawValue, errors.writer.rawValue]
    let process = try Process.spawn(specification)
    do { try results.takeReader().forEachChunk(output) } catch {
      try process.signal(.kill)
      _ = try process.wait()
      throw error
    }
    let code = try process.wait().shellCode
    if code == 0 { return nil }
    let messageParts =
      try errors.takeReader().read(512).utf8?.split(whereSeparator: \.isWhitespace) ?? []
    return "\(path) exited with code \(code): " + messageParts.joined(separator: " ")
  }

  /// Returns the lines that the program prints, or none if it fails.
  func outputLines(_ arguments: String...) throws -> [Substring] {
    var output = ByteBuffer()
    let failure = try run(arguments) { output.write($0) }
    return failure == nil ? output.take().utf8?.split(byte: "\n") ?? [] : []
  }
}
