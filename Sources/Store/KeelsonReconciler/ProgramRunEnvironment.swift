import Base
import KeelsonReconcilerCore
import Linux

/// The environment variables for one execution of the user's program, and the files that they name.
///
/// The files are in memory and are opened through `/proc`. So they never reach a disk, need no
/// cleanup, and work in child processes that have closed their inherited descriptors.
final class ProgramRunEnvironment {
  private final class InMemoryFile {
    let descriptor: FileDescriptor

    init(_ content: Bytes) throws(Errno) {
      descriptor = try Files.makeMemoryFile(named: "reconcile")
      try descriptor.write(content)
    }

    var path: String { "/proc/\(Machine.processID)/fd/\(descriptor.rawValue)" }
  }

  static let variables = [
    "RECONCILE_KEY", "RECONCILE_EVENT", "RECONCILE_REVISION", "RECONCILE_FENCING_TOKEN",
    "RECONCILE_PREVIOUS_VALUE_FILE", "RECONCILE_PREVIOUS_OUTPUT_FILE", "RECONCILE_REQUEUE_FILE",
  ]

  let environment: [String]
  private let previousValue: InMemoryFile?
  private let previousOutput: InMemoryFile?
  private let requeue: InMemoryFile

  init(_ run: PrefixReconciler.Run) throws(Errno) {
    previousValue = try run.previousValue.map(InMemoryFile.init)
    previousOutput = try run.previousOutput.map(InMemoryFile.init)
    requeue = try InMemoryFile(Bytes())
    let values: [String?] = [
      run.key.text, run.value == nil ? "delete" : "put", "\(run.revision)", "\(run.fencingToken)",
      previousValue?.path, previousOutput?.path, requeue.path,
    ]
    environment = zip(Self.variables, values).compactMap { name, value in
      value.map { "\(name)=\($0)" }
    }
  }

  /// Returns the result of a program that has exited with status 0.
  func successResult(output: Bytes) -> PrefixReconciler.RunResult {
    let written = (try? requeue.descriptor.read(64, at: 0)) ?? Bytes()
    let text = Bytes(written.array.filter { $0 > UInt8(ascii: " ") }).text
    guard !text.isEmpty else { return .succeeded(output: output) }
    guard let delay = Duration(goText: text) ?? Duration(goText: text + "s"), delay >= .zero else {
      return .failed(
        reason:
          "RECONCILE_REQUEUE_FILE contains \(GoStringFormatting.quoted(text)), not a duration like 30s"
      )
    }
    return .succeeded(output: output, requeueAfter: delay)
  }
}
