import Base
import Linux
import NodeAgentCore

/// A copy of runc in sealed memory, which the supervisors of a node share while their pods start.
///
/// runc must not enter a container from a file that the container could overwrite (CVE-2019-5736).
/// So for each container it protects its executable and re-executes itself, unless it already runs
/// from sealed memory.
public final class InMemoryRuncBinary {
  private var current: (copy: SharedDescriptor, original: FileStatus)?

  public init() {}

  /// Copies the installed runc, unless the current copy is of the same file.
  func refresh(findingBy find: () throws -> String) {
    // SELinux chooses runc's domain by the label of its file.
    guard Machine.userID == 0, !ContainerHostProperties.hasSELinux else { return }
    do {
      let file = try Files.open(find(), .read)
      let status = try file.status()
      if current?.original == status { return }
      current = nil
      // Copy only binaries, because a wrapper script may look for the real runc beside itself.
      guard try file.read(4, at: 0) == "\u{7f}ELF" else { return }
      current = (
        SharedDescriptor(try Files.makeSealedExecutable(file.readToEnd(), named: "runc")), status
      )
    } catch {
      // The host has no runc, or forbids executing from memory, so the installed file is used.
      current = nil
    }
  }

  /// Returns the path by which a child of this process executes `program`. The copy is used only
  /// while the installed file is unchanged, so that an update of runc takes effect immediately.
  func executablePath(of program: String) throws(Errno) -> String {
    guard let current, try Files.status(program) == current.original else { return program }
    return "/proc/\(Machine.processID)/fd/\(current.copy.file.rawValue)"
  }

  /// The copy's memory is freed when no process holds it.
  func release() {
    current = nil
  }
}
