import Base
import Linux
import NodeAgentCore

/// A copy of runc in sealed memory, which the supervisors of a node share while their pods start.
///
/// runc must not enter a container from a file that the container could overwrite (CVE-2019-5736).
/// So for each container it protects its own program and executes itself once more, unless it finds
/// that it runs from sealed memory already.
public final class RuncCopy {
  private var current: (copy: SharedDescriptor, original: FileStatus)?

  /// Holds no copy yet.
  public init() {}

  /// Copies the installed runc, unless the copy that is held is of that very file.
  func refresh(findingBy find: () throws -> String) {
    // SELinux chooses runc's domain by the label of its file.
    guard Machine.userID == 0, !ContainerHost.hasSELinux else { return }
    do {
      let file = try Files.open(find(), .read)
      let status = try file.status()
      if current?.original == status { return }
      current = nil
      // A script may look for the real runc beside itself.
      guard try file.read(4, at: 0) == "\u{7f}ELF" else { return }
      current = (SharedDescriptor(try Files.seal(file.readToEnd(), named: "runc")), status)
    } catch {
      // The host has no runc, or forbids programs in memory: the installed file is used.
      current = nil
    }
  }

  /// Returns the path by which a child of this process executes `program`. That is the copy only as
  /// long as the installed file is unchanged, so that an update of runc takes effect at once.
  func path(of program: String) throws(Errno) -> String {
    guard let current, try Files.status(program) == current.original else { return program }
    return "/proc/\(Machine.processID)/fd/\(current.copy.file.rawValue)"
  }

  /// Lets the copy go. Its memory is freed once nobody holds it.
  func release() {
    current = nil
  }
}
