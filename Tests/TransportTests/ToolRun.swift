import Base
import EventLoop
import Linux
import Testing

/// An external program that runs alongside an event loop, which collects its output.
final class ToolRun {
  private let process: Process
  private let loop: EventLoop
  private var output = ByteBuffer()
  private var errors = ByteBuffer()
  private var openStreams = 2
  private var exit: ProcessExit?
  private(set) var isReaped = false
  private let input: FileDescriptor

  struct ProgramNotFound: Error, CustomStringConvertible {
    let description: String
  }

  /// Starts `command` from PATH. If it is missing, the error names the Debian package that provides
  /// it.
  init(
    _ command: String, _ arguments: [String], package: String, loop: EventLoop
  ) throws {
    self.loop = loop
    let path = Machine.environmentValue("PATH") ?? "/usr/bin:/bin"
    guard let program = Process.findExecutable(command, path: path) else {
      throw ProgramNotFound(description: "\(command) is missing: apt-get install \(package)")
    }
    let outputPipe = try Pipe()
    let errorPipe = try Pipe()
    let inputPipe = try Pipe()
    var specification = ProcessSpecification(program, arguments)
    specification.descriptors = [
      inputPipe.reader.rawValue, outputPipe.writer.rawValue, errorPipe.writer.rawValue,
    ]
    specification.newGroup = true
    process = try Process.spawn(specification)
    input = try inputPipe.writer.duplicate()
    let outputReader = try outputPipe.reader.duplicate()
    let errorReader = try errorPipe.reader.duplicate()
    _ = try ReadSource(outputReader, loop: loop) { [self] part in recordOutput(part, isError: false)
    }
    _ = try ReadSource(errorReader, loop: loop) { [self] part in recordOutput(part, isError: true) }
  }

  private func recordOutput(_ part: Result<Bytes, Errno>, isError: Bool) {
    guard case .success(let bytes) = part, !bytes.isEmpty else {
      openStreams -= 1
      return
    }
    if isError { errors.write(bytes) } else { output.write(bytes) }
  }

  func writeInput(_ text: String) throws {
    try input.write(Bytes(text))
  }

  var outputText: String { output.bytes.text }
  var errorText: String { errors.bytes.text }
  var outputCount: Int { output.count }

  /// Whether the program has exited and all of its output has been read.
  var hasExited: Bool {
    if !isReaped {
      do {
        exit = try process.reapIfExited()
      } catch {
        Issue.record("waitpid: \(error)")
      }
      isReaped = exit != nil
    }
    return isReaped && openStreams == 0
  }

  /// Waits for the program to exit and returns its exit code. Fails the test after 20 s.
  func finish() -> Int32 {
    // The exit of a child does not wake the loop, so a timer polls for it.
    let pollTimer = loop.scheduleRepeating(every: .milliseconds(10)) {}
    defer { pollTimer.cancel() }
    let didExit = loop.run(atMost: .seconds(20)) { hasExited }
    #expect(didExit, "the tool did not end: \(errorText)")
    if !didExit { stop() }
    return exit?.shellCode ?? -1
  }

  func stop() {
    guard !isReaped else { return }
    do {
      try process.signal(.kill)
      exit = try process.wait()
    } catch {
      Issue.record("kill: \(error)")
    }
    isReaped = true
  }
}
