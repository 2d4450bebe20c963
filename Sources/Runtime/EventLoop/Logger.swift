internal import Base
internal import Linux
internal import Synchronization

/// The severity of a log message.
public enum LogLevel: Int, Comparable, Sendable, CaseIterable {
  case debug, info, warn, error

  public static func < (left: LogLevel, right: LogLevel) -> Bool { left.rawValue < right.rawValue }

  /// Parses etcd's level names (`--log-level`): debug, info, warn, error.
  public init?(name: String) {
    guard let level = LogLevel.allCases.first(where: { $0.name == name }) else { return nil }
    self = level
  }

  public var name: String {
    switch self {
    case .debug: "debug"
    case .info: "info"
    case .warn: "warn"
    case .error: "error"
    }
  }
}

/// Writes the log lines of one component: `2026-11-22T17:30:00.123Z INFO raft became leader
/// term=4`.
public struct Logger: Sendable {
  public let component: String
  public let minimum: LogLevel
  private let sink: @Sendable (String) -> Void
  private var handler: Handler?

  /// A receiver of a message and its fields, unformatted.
  public typealias Handler = @Sendable (LogLevel, String, [(name: String, value: String)]) -> Void

  /// Creates a logger that writes to standard error, with one write per line.
  public init(_ component: String, minimum: LogLevel = .info) {
    self.init(component, minimum: minimum, sink: Logger.writeToStandardError)
  }

  /// Creates a logger that passes lines to `sink`, without a newline, on any thread.
  public init(_ component: String, minimum: LogLevel, sink: @escaping @Sendable (String) -> Void) {
    self.component = component
    self.minimum = minimum
    self.sink = sink
  }

  /// Creates a logger that passes unformatted messages to `handler`, on any thread.
  public init(_ component: String, handler: @escaping Handler) {
    self.init(component)
    self.handler = handler
  }

  /// Returns a logger with the same sink and level for another component.
  public func named(_ component: String) -> Logger {
    var logger = Logger(component, minimum: minimum, sink: sink)
    logger.handler = handler
    return logger
  }

  public typealias Fields = KeyValuePairs<String, any CustomStringConvertible>

  public func debug(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> Fields = [:])
  {
    log(.debug, message(), fields())
  }

  public func info(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> Fields = [:])
  {
    log(.info, message(), fields())
  }

  public func warn(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> Fields = [:])
  {
    log(.warn, message(), fields())
  }

  public func error(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> Fields = [:])
  {
    log(.error, message(), fields())
  }

  /// Logs a message. If `level` is below the minimum, the message and fields are not evaluated.
  public func log(
    _ level: LogLevel, _ message: @autoclosure () -> String,
    _ fields: @autoclosure () -> Fields = [:]
  ) {
    guard level >= minimum else { return }
    if let handler { return handler(level, message(), fields().map { ($0, $1.description) }) }
    let time = CivilTime(Machine.wallTime())
    sink(Logger.formatLine(time, level, component, message(), fields()))
  }

  /// Logs a message whose fields are `[name, value]` pairs, as in `LogMessage`.
  public func log(_ level: LogLevel, _ message: String, pairs: [[String]]) {
    guard level >= minimum else { return }
    precondition(pairs.allSatisfy { $0.count == 2 }, "a field is a name and a value")
    if let handler { return handler(level, message, pairs.map { ($0[0], $0[1]) }) }
    let time = CivilTime(Machine.wallTime())
    var line = Logger.formatLine(time, level, component, message, [:])
    for pair in pairs { Logger.appendField(pair[0], pair[1], to: &line) }
    sink(line)
  }

  static func formatLine(
    _ time: CivilTime, _ level: LogLevel, _ component: String, _ message: String, _ fields: Fields
  ) -> String {
    var line = "\(time) \(level.name.uppercased()) \(component) "
    appendEscaped(message, to: &line)
    for (name, value) in fields { appendField(name, value.description, to: &line) }
    return line
  }

  private static func appendField(_ name: String, _ text: String, to line: inout String) {
    line += " \(name)="
    let isPlain = !text.isEmpty && text.utf8.allSatisfy { $0 > 32 && $0 != 34 && $0 != 61 }
    if isPlain {
      appendEscaped(text, to: &line)
    } else {
      line += "\""
      appendEscaped(text, to: &line, quoted: true)
      line += "\""
    }
  }

  /// Escapes the text, so that untrusted input cannot forge log lines or terminal control
  /// sequences.
  private static func appendEscaped(_ text: String, to line: inout String, quoted: Bool = false) {
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\n": line += "\\n"
      case "\"" where quoted: line += "\\\""
      case "\\" where quoted: line += "\\\\"
      case _ where scalar.value < 32 || (127..<160).contains(scalar.value):
        line += "\\u{\(String(scalar.value, radix: 16))}"
      default: line.unicodeScalars.append(scalar)
      }
    }
  }

  private static let writeToStandardError: @Sendable (String) -> Void = { line in
    // There is nowhere to report a failure.
    try? StandardStream.error.write(Bytes(line + "\n"))
  }
}
