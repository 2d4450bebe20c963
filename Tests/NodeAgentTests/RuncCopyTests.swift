import Base
import Linux
import Testing

@testable import NodeAgent

@Suite final class `The copy of runc` {
  private let installed = "/tmp/keelson-runc-\(Machine.randomUInt64())"
  private let copy = InMemoryRuncBinary()

  deinit { try? Files.remove(installed) }

  /// Replaces the program as a package manager does.
  private func install(_ contents: Bytes) throws {
    try Files.replace(installed, with: contents, mode: 0o755)
  }

  private func exitOfRun() throws -> ProcessExit {
    try Process.spawn(ProcessSpecification(copy.executablePath(of: installed))).wait()
  }

  @Test func `a read-only memfd copy of runc is executed instead of the installed file`() throws {
    try install(Files.read("/bin/true"))
    copy.refresh { installed }
    let path = try copy.executablePath(of: installed)
    #expect(try Files.linkTarget(path).hasPrefix("/memfd:runc"))
    #expect(try exitOfRun() == .exited(code: 0))
    #expect(throws: Errno.notPermitted) { try Files.open(path, .write).write("x") }
  }

  @Test func `an update of the installed runc takes effect immediately`() throws {
    try install(Files.read("/bin/true"))
    copy.refresh { installed }
    try install(Files.read("/bin/false"))
    #expect(try copy.executablePath(of: installed) == installed)
    copy.refresh { installed }
    #expect(try copy.executablePath(of: installed) != installed)
    #expect(try exitOfRun() == .exited(code: 1))
  }

  @Test func `a runc that is a shell script is not copied to a memfd`() throws {
    try install("#!/bin/sh\nexec \"$0.real\" \"$@\"\n")
    copy.refresh { installed }
    #expect(try copy.executablePath(of: installed) == installed)
  }
}
