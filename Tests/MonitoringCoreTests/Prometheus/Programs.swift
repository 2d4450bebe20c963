import Base
import Foundation
import Testing

/// Returns the URL of the file, or fails the test with the name of the Debian package to install.
func installed(_ path: String, by package: String) throws -> URL {
  try #require(FileManager.default.fileExists(atPath: path), "apt-get install \(package)")
  return URL(filePath: path)
}

/// Returns the URL of a program from the Debian package prometheus, which is unpacked but not
/// installed.
func prometheusProgram(_ name: String) throws -> URL {
  let url = URL(filePath: #filePath).appending(path: "../../../../.build/lab/bin/\(name)")
    .standardized
  try #require(
    FileManager.default.fileExists(atPath: url.path),
    "the Debian package prometheus is missing: run Tests/run download")
  return url
}

/// Runs a program and returns its output. Fails the test if the exit status is not zero.
func output(of program: URL, _ arguments: [String]) throws -> Data {
  let (process, pipe) = (Process(), Pipe())
  (process.executableURL, process.arguments) = (program, arguments)
  (process.standardOutput, process.standardError) = (pipe, pipe)
  try process.run()
  let output = pipe.fileHandleForReading.readDataToEndOfFile()
  process.waitUntilExit()
  try #require(process.terminationStatus == 0, "\(String(decoding: output, as: UTF8.self))")
  return output
}

func contents(of file: URL) throws -> Bytes { Bytes(Array(try Data(contentsOf: file))) }

/// A temporary directory that is removed when this object is deinitialized.
final class ScratchDirectory {
  let url = FileManager.default.temporaryDirectory.appending(path: "keelson-\(UUID())")

  init() throws {
    try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
  }

  deinit { try? FileManager.default.removeItem(at: url) }

  /// Writes a file and returns its path.
  func write(_ bytes: Bytes, to name: String) throws -> String {
    let file = url.appending(path: name)
    try Data(bytes.array).write(to: file)
    return file.path
  }
}
