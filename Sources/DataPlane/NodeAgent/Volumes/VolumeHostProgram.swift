import Base
import Linux
import NodeAgentCore

/// A program of the host that volumes need, such as mount(8).
struct VolumeHostProgram {
  private let name: String
  private let path: String

  private static let errorLengthMax = 512
  private static let packages = [
    "mount": "mount", "umount": "mount", "losetup": "mount", "blkid": "util-linux",
    "fsck": "util-linux", "mount.nfs": "nfs-common", "mkfs.xfs": "xfsprogs",
    "mkfs.btrfs": "btrfs-progs", "cp": "coreutils", "find": "findutils",
  ]

  init(_ name: String) throws(HostOperationError) {
    guard !name.contains(byte: "/"),
      let path = Process.findExecutable(name, path: SubprocessResult.searchPath)
    else {
      throw HostOperationError(
        "\(name) is not installed on the node: install the \(Self.packages[name] ?? "e2fsprogs") "
          + "package")
    }
    (self.name, self.path) = (name, path)
  }

  /// Throws if the program fails.
  @discardableResult
  func run(_ arguments: [String], timeout: Duration) throws(HostOperationError) -> String {
    let run = try runAllowingFailure(arguments, timeout: timeout)
    guard run.hasSucceeded else {
      // mount.nfs prints the cause last, after the errors of the other versions that it tried.
      let lines = run.errors.text.split(byte: "\n").suffix(4).joined(separator: " ")
      let cause = lines.isEmpty ? run.errorSummary : String(lines.suffix(Self.errorLengthMax))
      throw HostOperationError("\(name) failed: \(cause)")
    }
    return run.output.text
  }

  func runAllowingFailure(_ arguments: [String], timeout: Duration) throws(HostOperationError)
    -> SubprocessResult
  {
    var program = ProcessSpecification(path, arguments)
    // mount(8) and fsck(8) start helpers.
    program.environment = ["PATH=" + SubprocessResult.searchPath]
    return try SubprocessResult(program, input: Bytes(), timeout: timeout)
  }
}
