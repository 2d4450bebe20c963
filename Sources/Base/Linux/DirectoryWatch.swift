internal import CLinux

/// Reports when files in directories are written and closed, moved in or removed, inotify(7).
public struct DirectoryWatch: ~Copyable {
  public struct WatchID: Hashable, Sendable {
    let number: Int32
  }

  public struct Change: Hashable, Sendable {
    /// The directory, or nil if the kernel dropped events, in which case anything may have changed.
    public let directory: WatchID?
    public let name: String
  }

  private let descriptor: FileDescriptor

  public init() throws(Errno) {
    descriptor = FileDescriptor(owning: try checkErrno(clinux_inotify()))
  }

  /// The descriptor, which is readable while changes are pending.
  public var rawValue: Int32 { descriptor.rawValue }

  /// Watches a directory. Adding it again returns the same ID. With `writes`, every write and
  /// every created entry is reported too.
  public func add(_ directory: String, writes: Bool = false) throws(Errno) -> WatchID {
    // Safety: the pointer is read during the call only.
    let outcome =
      unsafe writes
      ? clinux_inotify_watch_writes(rawValue, directory) : clinux_inotify_watch(rawValue, directory)
    return WatchID(number: try checkErrno(outcome))
  }

  public func remove(_ token: WatchID) throws(Errno) {
    try checkErrno(clinux_inotify_unwatch(descriptor.rawValue, token.number))
  }

  /// Returns the pending changes in order.
  public func readChanges() throws(Errno) -> [Change] {
    var changes: [Change] = []
    // Safety: the callback runs during the call only, on this thread, and copies the name.
    try checkErrno(
      unsafe withUnsafeMutablePointer(to: &changes) { list in
        unsafe clinux_inotify_take(descriptor.rawValue, list) { context, watch, name in
          guard let context = unsafe context, let name = unsafe name else { return }
          let list = unsafe context.assumingMemoryBound(to: [Change].self)
          let token = watch < 0 ? nil : WatchID(number: watch)
          unsafe list.pointee.append(Change(directory: token, name: unsafe String(cString: name)))
        }
      })
    return changes
  }
}
