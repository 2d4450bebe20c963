import Base
public import ClusterCore
public import Linux

extension ClusterDirectory {
  /// Canonicalizes `path`, because the cgroup names of pods are derived from it, and `down` must
  /// find the cgroups that `up` created.
  public init(_ path: String) throws(Errno) {
    self.init(resolvedPath: try resolvedDirectory(path))
  }

  /// `$KEELSON_DIR`, else `/var/lib/keelson` for root, else `~/.keelson`.
  public static var defaultPath: String {
    if let value = Machine.environmentValue("KEELSON_DIR"), !value.isEmpty { return value }
    if Machine.userID == 0 { return "/var/lib/keelson" }
    return (Machine.environmentValue("HOME") ?? ".") + "/.keelson"
  }

  /// Runs `body` under the lock for certificates and the other files that are derived from the
  /// plan.
  public func withFilesLocked<Value>(_ body: () throws -> Value) throws -> Value {
    let lock = try Files.acquireLock(pkiLock)
    let value = try body()
    try lock.unlock()
    return value
  }

  public func create() throws(Errno) {
    for directory in [path, pki, logs, run, path + "/store", path + "/nodes"] {
      try Files.makeDirectories(directory)
    }
  }
}

public func absolutePath(_ path: String) throws(Errno) -> String {
  path.hasPrefix(bytes: "/") ? path : try Files.linkTarget("/proc/self/cwd") + "/" + path
}

/// Returns the absolute path without symbolic links and dot components. The directory need not
/// exist yet.
public func resolvedDirectory(_ path: String) throws(Errno) -> String {
  var resolved = "/"
  for name in try absolutePath(path).split(byte: "/") where name != "." {
    resolved += resolved == "/" ? name : "/" + name
    do throws(Errno) {
      let directory = try Files.open(resolved, [.read, .directory])
      resolved = try Files.linkTarget(directory.procPath)
      try directory.close()
    } catch {
      // The directory may not exist yet, or may be only searchable. Any real error surfaces when it
      // is used.
    }
  }
  return resolved
}
