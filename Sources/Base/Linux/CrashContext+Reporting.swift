public import Base
internal import CLinux

extension CrashContext {
  /// Logs the description to standard error if the calling thread traps or overflows its stack, and
  /// appends it as a line to the file at `path`. Call it once, on the thread that does the work.
  public func reportCrashes(appendingTo path: String? = nil) {
    // Safety: the extra reference keeps the buffer alive for the rest of the process.
    _ = unsafe Unmanaged.passRetained(self)
    unsafe clinux_report_crashes(buffer, path ?? "")
  }

  /// Aborts the process if one piece of work uses more CPU time than this, so that a stall is
  /// reported like a crash. Call it once, after `reportCrashes` and on the same thread.
  public func abortStalledWork(afterSeconds limit: Int32) throws(Errno) {
    // Safety: `reportCrashes` keeps the counter alive.
    try checkErrno(unsafe clinux_abort_stalled_work(seconds, limit))
  }
}
