import Base
import EventLoop
import KeelsonReconcilerCore
import KeelsonStore
import Linux

/// The program of `keelson reconcile`.
struct ReconcilerProgram {
  private var specification: ProcessSpecification
  private let gracePeriod: Duration

  /// Looks up the executable, so that a wrong name fails at the start and not for each key.
  init(_ command: [String], _ options: ReconcilerOptions) throws(Store.Failure) {
    guard let name = command.first else {
      throw Store.Failure(.invalidOptions, "no program specified: add -- PROGRAM after the flags")
    }
    let searchPath = Machine.environmentValue("PATH") ?? "/usr/bin:/bin"
    guard let path = Process.findExecutable(name, path: searchPath),
      let file = try? Files.status(path)
    else { throw Store.Failure(.invalidOptions, "program not found: \(name)") }
    guard file.kind == .file, file.mode & 0o111 != 0 else {
      throw Store.Failure(.invalidOptions, "not an executable file: \(name)")
    }
    specification = ProcessSpecification(path, Array(command.dropFirst()))
    specification.newSession = true
    specification.deathSignal = .kill
    specification.environment = Machine.environment.filter { variable in
      !ProgramRunEnvironment.variables.contains { variable.hasPrefix(bytes: $0 + "=") }
    }
    gracePeriod = options.gracePeriod
    // Each run needs up to seven file descriptors, and the usual soft limit is 1024.
    if options.concurrency > 100 { try? Machine.raiseOpenFilesLimit() }
  }

  func makeRunner(on loop: EventLoop) -> Runner {
    let sessions = ChildProcessSessions()
    return { run, completion in
      do throws(Errno) {
        return try ReconcilerProgramRun(
          specification, run, gracePeriod: gracePeriod, sessions: sessions, loop: loop, completion
        ).cancel
      } catch {
        let lacksInterpreter = error == .notFound && Files.exists(specification.path)
        let reason =
          lacksInterpreter
          ? "the interpreter in its #! line does not exist; check for Windows line endings"
          : "\(error)"
        completion(.failed(reason: "cannot run \(specification.path): \(reason)"))
        return {}
      }
    }
  }
}
