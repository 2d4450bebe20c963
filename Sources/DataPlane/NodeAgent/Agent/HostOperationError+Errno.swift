import Base
import Linux
import NodeAgentCore

/// Runs system calls, and converts an error to a failure with the message "cannot `action`: error".
func mapErrnoToHostFailure<Value: ~Copyable>(
  to action: @autoclosure () -> String, _ body: () throws(Errno) -> Value
) throws(HostOperationError) -> Value {
  do throws(Errno) {
    return try body()
  } catch {
    throw HostOperationError("cannot \(action()): \(error)")
  }
}

/// Runs system calls, and returns nil if they fail with the `expected` error.
@discardableResult func ignoringErrno<Value>(_ expected: Errno, _ body: () throws(Errno) -> Value)
  throws(Errno) -> Value?
{
  do {
    return try body()
  } catch {
    guard error == expected else { throw error }
    return nil
  }
}

extension Files {
  static func readIfExists(_ path: String) throws(Errno) -> Bytes? {
    try ignoringErrno(.notFound) { () throws(Errno) in try read(path) }
  }

  static func removeIfExists(_ path: String) throws(Errno) {
    try ignoringErrno(.notFound) { () throws(Errno) in try remove(path) }
  }
}

/// Reads one of the node agent's state files. Returns nil if the file does not exist.
func readStateFile<Value>(
  _ path: String, _ decode: (Bytes) throws(PodFileError) -> Value
) throws(HostOperationError) -> Value? {
  let bytes = try mapErrnoToHostFailure(to: "read \(path)") { () throws(Errno) -> Bytes? in
    do throws(Errno) { return try Files.read(path) } catch .notFound, .notDirectory { return nil }
  }
  do throws(PodFileError) {
    return try bytes.map(decode)
  } catch {
    throw HostOperationError(PodDirectoryError.contents(path: path, error).message)
  }
}
