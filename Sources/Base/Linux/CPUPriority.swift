import Base
internal import CLinux

/// The kernel's scheduling of the calling process, sched(7).
public enum CPUPriority {
  private static let nice: Int32 = -15
  /// The shortest time slice that the kernel allows. Since Linux 6.12, a thread with a shorter time
  /// slice preempts other threads.
  private static let sliceNanoseconds: UInt64 = 100_000

  /// Raises the scheduling priority of a single-threaded process, so that it runs soon after it
  /// wakes even if all CPUs are busy. Does nothing without CAP_SYS_NICE.
  public static func preferLowLatency() {
    guard clinux_set_priority(nice, sliceNanoseconds) == 0, clinux_leads_session() != 0 else {
      return
    }
    // On a kernel that groups processes by session, the nice value counts only within the group.
    try? Files.open("/proc/self/autogroup", .write).write(Bytes("\(nice)"))
  }
}
