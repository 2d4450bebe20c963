import Base
import Linux

/// The agent's connection to a `SupervisorForkServer`, which exits when this object is released.
final class SupervisorForkServerClient {
  let process: Process
  private let requests: FileDescriptor
  private let responses: FileDescriptor

  private static let timeoutMilliseconds: Int32 = 10_000

  /// Must be called on the main thread, which becomes the parent of the supervisors.
  init(executable: String, podsDirectory: String) throws(Errno) {
    let input = try Pipe()
    let output = try Pipe()
    // A forked supervisor overwrites this command line with its own, and needs space for a pod UID.
    let padding = String(repeating: " ", count: 36)
    var specification = ProcessSpecification(
      executable, ["supervisor-template", "--pods", podsDirectory, "--room", padding])
    specification.descriptors = [input.reader.rawValue, output.writer.rawValue, 2]
    specification.directory = "/"
    specification.newSession = true
    process = try Process.spawn(specification)
    requests = input.takeWriter()
    responses = output.takeReader()
  }

  /// Asks the fork server to start a supervisor, and returns its PID. Blocks during the fork.
  func startSupervisor(for pod: PodDirectory) throws(Errno) -> Int32 {
    try requests.write(Bytes(pod.uid))
    let timeout = Self.timeoutMilliseconds
    guard try Epoll.wait(for: .readable, on: responses.rawValue, milliseconds: timeout) != nil
    else {
      throw .timedOut
    }
    guard let pid = Int32(try responses.read(SupervisorForkServer.messageBytesMax).text) else {
      throw .noProcess
    }
    guard pid > 0 else { throw Errno(rawValue: -pid) }
    return pid
  }
}
