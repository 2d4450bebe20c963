import Base
public import Linux
import NodeAgentCore

/// The process of which each of a node's supervisors begins as a copy. A copy need not load the
/// program and its libraries, and shares their memory with all others.
///
/// The agent cannot be that process itself: it has threads, and holds every pod's secrets. It
/// writes a pod's uid to the template's input, and reads from its output the supervisor's pid, or a
/// negative error number.
public enum SupervisorTemplate {
  /// A pipe never splits a write of this size, and only one is under way at a time.
  static let messageBytesMax = 512

  /// Makes supervisors until the agent has ended, and then returns nil. Within each supervisor it
  /// returns that pod's folder, and `runc` holds the present copy.
  public static func serve(podsDirectory: String, runc: RuncCopy) throws(Errno) -> PodDirectory? {
    let program = try Machine.executablePath()
    // If this fails, a real start fails too and reports it for its pod.
    try? SupervisorWarmUp.run()
    while true {
      let uid = try StandardStream.input.read(messageBytesMax).text
      guard Pod.isValidUID(uid), try !hasAgentExited() else { return nil }
      let pod = PodDirectory("\(podsDirectory)/\(uid)")
      runc.refresh { try OCIRuntime.path(of: RuntimeHandlers.runc) }
      let response: Int32
      do throws(Errno) {
        let log = try Files.open(pod.supervisorLogPath, [.write, .create, .append])
        let arguments = [program, "pod-supervisor", "--folder", pod.path]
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

  /// A request can outlast its agent in the pipe. The next agent makes its own, and if there is
  /// none, nobody would know of the supervisor and end it.
  private static func hasAgentExited() throws(Errno) -> Bool {
    var epoll = try Epoll()
    try epoll.add(StandardStream.input.rawValue, .hungUp, data: 0)
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    try epoll.wait(milliseconds: 0, into: &events)
    return !events.isEmpty
  }
}
