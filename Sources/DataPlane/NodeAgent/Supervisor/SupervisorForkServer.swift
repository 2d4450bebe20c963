import Base
public import Linux
import NodeAgentCore

/// The process from which a node's supervisors are forked. A fork does not need to load the program
/// and its libraries, and shares their memory with all other forks.
///
/// The agent cannot fork itself, because it has threads and holds every pod's secrets. It writes a
/// pod's UID to this process's stdin, and reads the supervisor's PID or a negative errno back.
public enum SupervisorForkServer {
  /// Pipe writes of this size are atomic, and only one message is in flight at a time.
  static let messageBytesMax = 512

  /// Forks supervisors until the agent exits, and then returns nil. In each forked child, it
  /// returns the pod's directory, with `runc` set to the current in-memory copy of runc.
  public static func serveForkRequests(podsDirectory: String, runc: InMemoryRuncBinary)
    throws(Errno) -> PodDirectory?
  {
    let program = try Machine.executablePath()
    // Ignore errors: a real container start then fails too, and reports them in its pod's status.
    try? SupervisorWarmUp.run()
    while true {
      let uid = try StandardStream.input.read(messageBytesMax).text
      guard Pod.isValidUID(uid), try !hasAgentExited() else { return nil }
      let pod = PodDirectory("\(podsDirectory)/\(uid)")
      runc.refresh { try OCIRuntime.findExecutablePath(of: RuntimeHandlers.runc) }
      let response: Int32
      do throws(Errno) {
        let log = try Files.open(pod.supervisorLogPath, [.write, .create, .append])
        let arguments = [program, "pod-supervisor", pod.path]
        guard let child = try Process.forkSibling(shownAs: arguments, output: log) else {
          return pod
        }
        response = child.pid
      } catch {
        response = -error.rawValue
      }
      try StandardStream.output.write(Bytes(String(response)))
    }
  }

  /// Whether the agent has exited. A request that it left in the pipe must be ignored: the next
  /// agent sends its own, and without a next agent nothing would track or stop the supervisor.
  private static func hasAgentExited() throws(Errno) -> Bool {
    try Epoll.wait(for: .hungUp, on: StandardStream.input.rawValue, milliseconds: 0) != nil
  }
}
