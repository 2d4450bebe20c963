import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux

extension Command {
  /// The process that `--foreground` becomes. As the first process of a container, it also reaps
  /// the processes whose parents have exited.
  public static let foreground = Command(
    "__foreground", summary: "Wait for a signal, and then stop the cluster."
  ) {
    .forClusterCommand("keelson __foreground")
  } runWithValues: { values in
    do {
      return try waitAndStop(try ClusterDirectory(clusterPath(values)))
    } catch {
      printError("Error: \(error)")
      return 1
    }
  }

  private static func waitAndStop(_ directory: ClusterDirectory) throws -> Int32 {
    let (loop, processes) = (try EventLoop(), try ClusterProcesses(directory: directory))
    var (stop, isRequested): (Process?, Bool) = (nil, false)
    var exitCode: Int32?
    func startStopping() {
      guard stop == nil else { return }
      var down = ProcessSpecification("/proc/self/exe", ["down", "--dir", directory.path])
      down.descriptors = [nil, StandardStream.output.rawValue, StandardStream.error.rawValue]
      down.newSession = true
      do { stop = try Process.spawn(down) } catch {
        printError("Error: cannot stop the cluster: \(error)")
        exitCode = 1
      }
    }
    let signals = try SignalSource([.child, .terminate, .interrupt, .hangUp], loop: loop) {
      signal in
      guard signal == .child else {
        isRequested = true
        return startStopping()
      }
      while let (pid, exit) = try? Process.reapAnyExitedChild() {
        if pid == stop?.pid { exitCode = isRequested ? Int32(exit.shellCode) : 1 }
      }
    }
    let watcher = try processes.supervisor().map {
      try ProcessWatcher(pid: $0.pid, loop: loop) {
        if stop == nil { printError("Error: the cluster supervisor exited; stopping the cluster") }
        startStopping()
      }
    }
    if watcher == nil { startStopping() }
    printError("Running in the foreground. To stop, press Ctrl-C or send SIGTERM.")
    loop.run { exitCode != nil }
    signals.close()
    return exitCode ?? 1
  }
}

extension FlagValues {
  /// Returns the exit code 0, unless it replaces this process for `--foreground`.
  func stayInForegroundIfRequested(for directory: ClusterDirectory) throws -> Int32 {
    guard boolean("foreground") else { return 0 }
    throw Process.exec([
      try Machine.executablePath(), Command.foreground.name, "--dir", directory.path,
    ])
  }
}
