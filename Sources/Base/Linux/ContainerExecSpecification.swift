public import Base
internal import CLinux

// Safety: every pointer outlives its call, which keeps none; a forked child has its own copies.

/// A command to run in an existing container, with the restrictions that are applied before it
/// starts.
///
/// The container can make the command's program a link to `/proc/self/exe`, and so gain access to
/// the caller's own executable. Only a process that runs from `Mounts.readOnlyView` should start
/// one.
public struct ContainerExecSpecification: Sendable {
  /// The paths in the container at which the program is tried, in order.
  public var programs: [String] = []
  public var arguments: [String] = []
  public var environment: [String] = []
  public var directory = "/"
  public var user: UInt32 = 0
  public var group: UInt32 = 0
  public var otherGroups: [UInt32] = []
  /// Bit n stands for capability n.
  public var capabilities: UInt64 = 0
  public var forbidsNewPrivileges = true
  /// The compiled seccomp filter, as `seccompFilter(of:)` returns it, or empty for no filter.
  public var seccompFilter = Bytes()
  public var oomScoreAdjustment = 0
  public var cgroupFiles: [String] = []
  /// Whether the container's user namespace differs from the caller's.
  public var joinsUserNamespace = false

  public init() {}

  /// Starts the command in a child process that is a session leader and exits with the command's
  /// exit code. It does not wait for the child. If the command cannot be started, the child writes
  /// the reason to `output`.
  public func start(
    beside process: borrowing ProcessDescriptor, output: borrowing FileDescriptor
  ) throws(Errno) -> Process {
    let texts = programs + arguments + environment + cgroupFiles + [directory]
    guard !arguments.isEmpty, !texts.contains(where: { $0.utf8.contains(0) }) else {
      throw .invalid
    }
    let entry = clinux_entry(
      process: process.rawValue, joins_users: joinsUserNamespace ? 1 : 0, output: output.rawValue,
      uid: user, gid: group, group_count: otherGroups.count, capabilities: capabilities,
      no_new_privileges: forbidsNewPrivileges ? 1 : 0, filter_bytes: seccompFilter.count)
    let outcome = unsafe CStringArray(cgroupFiles).withPointers { cgroupFiles in
      unsafe CStringArray(programs).withPointers { programs in
        unsafe CStringArray(arguments).withPointers { arguments in
          unsafe CStringArray(environment).withPointers { environment in
            unsafe clinux_enter(
              entry, otherGroups, seccompFilter.array, String(oomScoreAdjustment), directory,
              cgroupFiles, programs, arguments, environment)
          }
        }
      }
    }
    return Process(pid: try checkErrno(outcome))
  }

  /// Reads the compiled seccomp filter of a process that has exactly one. The process is stopped
  /// for that moment, and no other thread of the caller may wait for children meanwhile.
  public static func seccompFilter(of pid: Int32) throws(Errno) -> Bytes {
    var buffer = [UInt8](repeating: 0, count: Int(CLINUX_FILTER_BYTES_MAX))
    let count = try checkErrno(unsafe clinux_seccomp_filter(pid, &buffer))
    return Bytes(Array(buffer.prefix(Int(count))))
  }
}
