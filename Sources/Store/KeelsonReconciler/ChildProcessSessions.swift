import Base
import Linux

/// The process sessions of the running programs. They are killed when this process ends, even by
/// SIGKILL.
///
/// The kernel's parent-death signal reaches only a direct child. So a watchdog shell reads the
/// current session IDs from a pipe, and kills their processes when the pipe is closed. The watchdog
/// is not a second copy of this executable, because `pkill` would kill both copies.
final class ChildProcessSessions {
  private var ids: Set<Int32> = []
  private var watchdog: Process?
  private var pipe: FileDescriptor?

  private static let script = #"""
    while read -r line; do sessions=$line; done
    for session in $sessions; do kill -s KILL -- "-$session"; done
    [ -n "$sessions" ] && for file in /proc/[0-9]*/stat; do
      read -r line < "$file" || continue
      set -f -- ${line##*) }
      case " $sessions " in *" $4 "*) kill -s KILL "${line%% *}" ;; esac
    done
    """#

  func add(_ id: Int32) throws(Errno) {
    ids.insert(id)
    try sendSessionsToWatchdog()
  }

  /// Call this before the session leader is reaped, because its ID could then be reused.
  func remove(_ id: Int32) {
    if ids.remove(id) != nil { try? sendSessionsToWatchdog() }
  }

  /// Kills the processes of a session, including those that have their own process group.
  static func killSession(_ id: Int32) {
    // These calls fail only if the processes have ended.
    try? Process.signalGroup(id, .kill)
    for process in (try? ProcessStatus.all()) ?? [] where process.session == id {
      try? Process.signalGroup(process.group, .kill)
    }
  }

  private func sendSessionsToWatchdog() throws(Errno) {
    let line = Bytes(ids.map(String.init).joined(separator: " ") + "\n")
    if (try? pipe?.write(line)) != nil { return }
    // This is the first run, or the watchdog was killed.
    _ = try? watchdog.take()?.wait()
    let input = try Pipe()
    var specification = ProcessSpecification("/bin/sh", ["-c", Self.script, "watchdog"])
    specification.descriptors = [input.reader.rawValue, nil, nil]
    specification.newSession = true
    specification.environment = []
    // A system without a shell is a container, where all processes end with the main process
    // anyway.
    guard Files.exists(specification.path) else { return }
    watchdog = try Process.spawn(specification)
    pipe = input.takeWriter()
    try pipe?.write(line)
  }
}
