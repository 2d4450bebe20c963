import Base
import Linux

/// A running `SupervisorTemplate` as the agent sees it. The template ends when this object goes.
final class SupervisorTemplateLink {
  let process: Process
  private let requests: FileDescriptor
  private let answers: FileDescriptor

  private static let patienceMilliseconds: Int32 = 10_000

  /// Must be called on the main thread, whose children the supervisors then are.
  init(executable: String, podsFolder: String) throws(Errno) {
    let input = try Pipe()
    let output = try Pipe()
    // A copy writes its own command line over this one, and needs room for a uid.
    let room = String(repeating: " ", count: 36)
    var specification = ProcessSpecification(
      executable, ["supervisor-template", "--pods", podsFolder, "--room", room])
    specification.descriptors = [input.reader.rawValue, output.writer.rawValue, 2]
    specification.folder = "/"
    specification.newSession = true
    process = try Process.spawn(specification)
    requests = input.takeWriter()
    answers = output.takeReader()
  }

  /// Has a supervisor made and answers its pid. It blocks for as long as a fork takes.
  func startSupervisor(for pod: PodDirectory) throws(Errno) -> Int32 {
    try requests.write(Bytes(pod.uid))
    var epoll = try Epoll()
    try epoll.add(answers.rawValue, .readable, data: 0)
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    try epoll.wait(milliseconds: Self.patienceMilliseconds, into: &events)
    guard !events.isEmpty else { throw .timedOut }
    guard let answer = Int32(try answers.read(SupervisorTemplate.messageBytesMax).text) else {
      throw .noProcess
    }
    guard answer > 0 else { throw Errno(rawValue: -answer) }
    return answer
  }
}
