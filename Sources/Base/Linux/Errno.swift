internal import CLinux

/// The error number of a failed system call; see errno(3).
public struct Errno: Error, Hashable, Sendable {
  public let rawValue: Int32
  /// The kernel's error message, which only netlink provides. Errors with the same number are
  /// equal, regardless of their message.
  public let explanation: String?

  public init(rawValue: Int32, explanation: String? = nil) {
    self.rawValue = rawValue
    self.explanation = explanation
  }

  public static func == (left: Errno, right: Errno) -> Bool { left.rawValue == right.rawValue }

  public func hash(into hasher: inout Hasher) { hasher.combine(rawValue) }

  public static let notPermitted = Errno(rawValue: 1)
  public static let notFound = Errno(rawValue: 2)
  public static let noProcess = Errno(rawValue: 3)
  public static let interrupted = Errno(rawValue: 4)
  public static let inputOutput = Errno(rawValue: 5)
  public static let badDescriptor = Errno(rawValue: 9)
  public static let noChild = Errno(rawValue: 10)
  public static let wouldBlock = Errno(rawValue: 11)
  public static let outOfMemory = Errno(rawValue: 12)
  public static let accessDenied = Errno(rawValue: 13)
  public static let busy = Errno(rawValue: 16)
  public static let exists = Errno(rawValue: 17)
  public static let crossesDevices = Errno(rawValue: 18)
  public static let noDevice = Errno(rawValue: 19)
  public static let notDirectory = Errno(rawValue: 20)
  public static let isDirectory = Errno(rawValue: 21)
  public static let invalid = Errno(rawValue: 22)
  public static let tooManyOpenFiles = Errno(rawValue: 24)
  public static let tooManyOpenFilesInSystem = Errno(rawValue: 23)
  public static let noSpace = Errno(rawValue: 28)
  public static let readOnly = Errno(rawValue: 30)
  public static let brokenPipe = Errno(rawValue: 32)
  public static let directoryNotEmpty = Errno(rawValue: 39)
  public static let badMessage = Errno(rawValue: 74)
  public static let addressInUse = Errno(rawValue: 98)
  public static let addressUnavailable = Errno(rawValue: 99)
  public static let notSupported = Errno(rawValue: 95)
  public static let familyUnsupported = Errno(rawValue: 97)
  public static let hostUnreachable = Errno(rawValue: 113)
  public static let networkUnreachable = Errno(rawValue: 101)
  public static let connectionReset = Errno(rawValue: 104)
  public static let noBufferSpace = Errno(rawValue: 105)
  public static let timedOut = Errno(rawValue: 110)
  public static let connectionRefused = Errno(rawValue: 111)
  public static let inProgress = Errno(rawValue: 115)
  public static let quotaExceeded = Errno(rawValue: 122)
}

extension Errno: CustomStringConvertible {
  /// The C library's message, such as `No such file or directory`, followed by any explanation.
  public var description: String {
    var buffer = [CChar](repeating: 0, count: 128)
    // Safety: the call writes at most `count` bytes and ends them with a zero.
    unsafe clinux_error_text(rawValue, &buffer, 128)
    return text(ofCString: buffer) + (explanation.map { " (\($0))" } ?? "")
  }
}

/// The text before the first zero byte.
func text(ofCString characters: [CChar]) -> String {
  let end = characters.firstIndex(of: 0) ?? characters.count
  return String(decoding: characters[..<end].map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
}

/// Returns the result of a CLinux call, or throws if it is a negated errno.
@inline(__always) @discardableResult
func checkErrno<Value: SignedInteger & FixedWidthInteger>(_ value: Value) throws(Errno) -> Value {
  guard value >= 0 else { throw Errno(rawValue: Int32(-value)) }
  return value
}
