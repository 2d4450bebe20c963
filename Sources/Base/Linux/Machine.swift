public import Base
internal import CLinux

/// This process and the host it runs on.
public enum Machine {
  /// CLOCK_MONOTONIC.
  public static func now() -> Instant {
    Instant(nanoseconds: clinux_monotonic_nanoseconds())
  }

  /// CLOCK_REALTIME.
  public static func wallTime() -> WallTime {
    WallTime(milliseconds: clinux_wall_nanoseconds() / 1_000_000)
  }

  public static func threadCPUTime() -> Duration { .nanoseconds(clinux_thread_cpu_nanoseconds()) }

  public static func processCPUTime() -> Duration { .nanoseconds(clinux_process_cpu_nanoseconds()) }

  /// The number of processors that this process may run on.
  public static var processorCount: Int { Int(clinux_processors()) }

  public static var pageBytes: Int { Int(clinux_page_bytes()) }

  /// Returns the kernel's random boot ID, which changes on every boot; see proc_sys_kernel(5).
  public static func bootID() throws(Errno) -> String {
    let text = try Files.read("/proc/sys/kernel/random/boot_id").text
    return String(text.split(byte: "\n").first ?? "")
  }

  public static func randomUInt64() -> UInt64 {
    var word: UInt64 = 0
    let outcome = unsafe clinux_random(&word, 8)
    precondition(outcome == 0, "getrandom fails only where the kernel lacks it")
    return word
  }

  /// The host's name, at most 64 bytes.
  public static func hostName() throws(Errno) -> String {
    var buffer = [CChar](repeating: 0, count: 256)
    // Safety: the call writes at most 256 bytes and ends them with a zero.
    try checkErrno(unsafe clinux_host_name(&buffer, 256))
    return text(ofCString: buffer)
  }

  /// A value that identifies the calling thread among the running threads.
  public static var threadToken: UInt64 { clinux_thread_token() }

  /// The environment variables as `NAME=value`, in their original order.
  public static var environment: [String] {
    var lines: [String] = []
    guard let list = unsafe clinux_environment() else { return [] }
    var position = 0
    // Safety: the array ends with a null pointer, and the environment is never modified.
    while let line = unsafe list[position] {
      unsafe lines.append(String(cString: line))
      position += 1
    }
    return lines
  }

  public static func environmentValue(_ name: String) -> String? {
    let prefix = name + "="
    return environment.first { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
  }

  public static func executablePath() throws(Errno) -> String {
    try Files.linkTarget("/proc/self/exe")
  }

  /// RLIMIT_NOFILE.
  public static func openFilesLimit() throws(Errno) -> (soft: UInt64, hard: UInt64) {
    var soft: UInt64 = 0
    var hard: UInt64 = 0
    try checkErrno(unsafe clinux_limit_open_files(&soft, &hard))
    return (soft, hard)
  }

  public static func raiseOpenFilesLimit() throws(Errno) {
    let limit = try openFilesLimit()
    try checkErrno(clinux_set_limit_open_files(limit.hard, limit.hard))
  }

  /// Limits the freed memory that the allocator retains. Call it before starting threads.
  ///
  /// glibc raises its mmap threshold up to 32 MiB as blocks are freed (mallopt(3),
  /// M_MMAP_THRESHOLD). Short-lived buffers then fragment the heap, and each thread fills its own
  /// arena. Smaller blocks still come from the heap, because a mapping costs about 0.25 us per
  /// touched page, which would slow down writes of 100 kB.
  public static func limitHeapRetention() {
    // Other allocators, such as AddressSanitizer's, reject these settings and work without them.
    _ = clinux_heap_bound(1 << 20, 2)
  }

  /// Makes the allocator reuse freed blocks smaller than `blockBytes` and retain `freeBytes` at the
  /// top of the heap. By default glibc releases everything above 128 KiB, so a process that keeps
  /// allocating larger buffers would get new pages for each.
  public static func retainFreedMemory(blockBytes: Int32, freeBytes: Int32) {
    // As in `limitHeapRetention`, a failure is harmless.
    _ = clinux_heap_keep(blockBytes, freeBytes)
  }

  /// The processor's CRC-32C instruction, or nil if it has none.
  @unsafe public static var hardwareChecksumStep: CRC32C.Step? {
    unsafe clinux_crc32c_instruction()
  }

  /// Makes `CRC32C` use the processor's instruction. Call it before starting threads.
  public static func enableHardwareChecksums() {
    // Safety: no other thread reads it yet.
    unsafe CRC32C.acceleratedStep = hardwareChecksumStep
  }

  /// Makes orphaned descendants children of this process, so that it can reap them.
  public static func becomeSubreaper() throws(Errno) {
    try checkErrno(clinux_set_child_subreaper())
  }

  public static var processID: Int32 { clinux_process_id() }

  /// The effective user; 0 is root.
  public static var userID: UInt32 { clinux_user_id() }

  /// Exits immediately with the code, without running exit handlers.
  public static func exit(_ code: Int32) -> Never {
    clinux_exit(code)
  }
}

/// Threads of the operating system.
public enum Thread {
  /// Starts a detached thread. `name` is what `ps -T` shows, at most 15 bytes.
  public static func start(name: String, _ body: sending @escaping () -> Void) throws(Errno) {
    let box = ThreadBody(name: name, body: body)
    let context = unsafe Unmanaged.passRetained(box)
    // Safety: the retained box is released exactly once: by the thread, or here if none started.
    let outcome = unsafe clinux_thread_start(context.toOpaque()) { context in
      guard let context = unsafe context else { return }
      let box = unsafe Unmanaged<ThreadBody>.fromOpaque(context).takeRetainedValue()
      unsafe clinux_thread_name(box.name)
      box.body()
    }
    if outcome < 0 { unsafe context.release() }
    try checkErrno(outcome)
  }
}

private final class ThreadBody {
  let name: String
  let body: () -> Void

  init(name: String, body: @escaping () -> Void) {
    self.name = name
    self.body = body
  }
}
