public import Base
import JSON

/// The exit status of a container's main process.
public struct ProcessExitStatus: Hashable, Sendable {
  public var code: Int32
  /// The signal that killed the process, or 0 if it exited normally.
  public var signal: Int32
  public var wasOutOfMemory: Bool
  /// The container's termination message.
  public var message = ""
  /// Nil for a process without a cgroup.
  public var resourceUsage: ContainerAttemptUsage?

  public init(code: Int32, signal: Int32 = 0, wasOutOfMemory: Bool = false) {
    self.code = code
    self.signal = signal
    self.wasOutOfMemory = wasOutOfMemory
  }

  /// The code, or 128 plus the signal.
  public var shellCode: Int32 { signal == 0 ? code : 128 + signal }

  var reason: ContainerExit.Reason {
    shellCode == 0 ? .completed : wasOutOfMemory ? .outOfMemory : .error
  }
}

/// An exit status that is not in the observed state yet. It is written before the process is
/// reaped, so that either the kernel or this record always has the status.
public struct ExitRecord: Equatable, Sendable {
  public var process: ProcessIdentity
  public var status: ProcessExitStatus

  private static let format = "keelson.exit-note/1"

  public init(process: ProcessIdentity, status: ProcessExitStatus) {
    self.process = process
    self.status = status
  }

  public var encoded: Bytes {
    var object = JSONObject()
    object["format"] = .string(Self.format)
    process.write(into: &object)
    object["code"] = .integer(status.code)
    object["signal"] = .integer(status.signal)
    object["outOfMemory"] = .bool(status.wasOutOfMemory)
    object["message"] = .string(status.message)
    return Bytes(JSONValue.object(object).text() + "\n")
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    process = try ProcessIdentity(file)
    status = ProcessExitStatus(
      code: Int32(try file["code"].integer() as UInt8),
      signal: Int32(try file["signal"].integer() as UInt8),
      wasOutOfMemory: try file["outOfMemory"].bool())
    status.message = try file["message"].string()
  }
}
