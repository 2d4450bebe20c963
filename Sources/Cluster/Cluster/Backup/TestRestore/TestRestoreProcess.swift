import Base
import ClusterCore
import CommandKit
import JSON
import Linux
import NodeAgent

/// The process that runs a `TestRestore` in its own network and mount namespaces.
///
/// Its files are in a tmpfs, and each process dies with its parent. The kernel therefore removes
/// everything even after SIGKILL, and no decrypted data is written to a file on disk.
enum TestRestoreProcess {
  static let directory = "/dev/shm/rehearsal"
  /// The paths of the descriptors that the process inherits. The program is passed as a descriptor
  /// because its file may have been replaced.
  private static let (archive, passphrase, program) = (
    "/proc/self/fd/3", "/proc/self/fd/4", "/proc/self/fd/5"
  )
  /// The shell script that mounts the tmpfs and raises the OOM score. If memory runs out, the
  /// kernel must kill the test restore instead of a running cluster.
  private static let script =
    "mount -n -t tmpfs -o mode=700,size=100% rehearsal /dev/shm; "
    + #"echo 1000 > /proc/self/oom_score_adj; exec "$@""#

  /// Blocks until the test restore has ended.
  static func run(_ source: UnverifiedBackupFile, printsSteps: Bool) throws -> TestRestoreResult {
    guard let unshare = Process.findExecutable("unshare", path: SubprocessResult.searchPath) else {
      return TestRestoreResult(.skipped, "unshare was not found; install the util-linux package")
    }
    let secret = try Files.makeSealedExecutable(
      source.passphrase?.contents ?? Bytes(), named: "passphrase")
    defer { extendLifetime(secret) }
    let executable = try Files.open("/proc/self/exe", .read)
    defer { extendLifetime(executable) }
    let pipe = try Pipe()
    let namespaces = ["--net", "--mount"] + (Machine.userID == 0 ? [] : ["--map-root-user"])
    var child = ProcessSpecification(
      unshare,
      namespaces + ["sh", "-ec", script, "sh", program, "backups", command.name, "--", source.name])
    child.descriptors = [
      nil, printsSteps ? StandardStream.output.rawValue : nil, pipe.writer.rawValue,
      source.file.rawValue, secret.rawValue, executable.rawValue,
    ]
    child.environment =
      Machine.environment.filter { !$0.hasPrefix("KEELSON_") && !$0.hasPrefix("PATH=") } + [
        "PATH=" + SubprocessResult.searchPath
      ]
    child.deathSignal = .kill
    let process = try Process.spawn(child)
    let reader = pipe.takeReader()
    let errors = try reader.readToEnd().text
    let exit = try process.wait()
    let lastLine = Bytes(String(errors.split(byte: "\n").last ?? ""))
    if let result = TestRestoreResult(try? JSONValue(parsing: lastLine)) { return result }
    if ["unshare:", "mount:", "sh:"].contains(where: errors.hasPrefix) {
      return TestRestoreResult(
        .skipped, "cannot create namespaces; run as root with CAP_SYS_ADMIN: \(errors)")
    }
    return TestRestoreResult(.failed, "the process exited with code \(exit.shellCode): \(errors)")
  }

  static let command = Command(
    "__rehearse", summary: "Check a backup (started in new namespaces by restore --rehearse)."
  ) {
    .forClusterCommand("keelson backups __rehearse", operands: "NAME")
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      runOnEventLoop { loop in
        let result: TestRestoreResult
        do {
          let (secret, steps) = (try Files.read(passphrase), StepPrinter())
          let backup = try BackupArchive(
            path: archive, name: values.operands.first,
            passphrase: secret.isEmpty ? nil : BackupPassphrase(contents: secret), steps: steps)
          result = try await TestRestore(
            archive: backup, directory: ClusterDirectory(directory), loop: loop, steps: steps
          ).run()
        } catch {
          result = TestRestoreResult(.failed, "\(error)")
        }
        printError(result.json.text())
        return 0
      }
    }
  }
}

extension TestRestoreResult {
  init(_ outcome: Outcome, _ message: String) {
    self.init(outcome, time: Machine.wallTime(), message)
  }

  func requirePassed() throws {
    guard outcome != .passed else { return }
    throw CommandError("the rehearsal \(outcome == .failed ? "failed" : "cannot run"): \(message)")
  }
}
