import Base
import EventLoop
import JSON
import Linux

/// The level, format and destinations of a member's log.
struct StoreLogOptions: Equatable, Sendable {
  let level: LogLevel
  private let isJSON: Bool
  private var outputs: [Output] = []

  private enum Output: Equatable, Sendable {
    case stream(StandardStream)
    case file(String)
  }

  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "log-level", .text, default: "info",
      help: "log level: debug, info, warn, error, panic or fatal")
    flags.declare("debug", .boolean, help: "equivalent to --log-level debug")
    flags.declare(
      "log-format", .text, default: "console",
      help: "log format: \"console\" (plain text) or \"json\"")
    flags.declare(
      "log-outputs", .text, default: "stderr",
      help: "comma-separated log destinations: stderr, stdout or file paths")
  }

  init(_ values: FlagValues) throws(ConfigurationError) {
    let name = values.text("log-level").lowercased()
    // Levels above `error` map to `error`, which is the level of the errors that stop a member.
    let aliases: [String: LogLevel] = [
      "": .info, "warning": .warn, "dpanic": .error, "panic": .error, "fatal": .error,
    ]
    guard let named = LogLevel(name: name) ?? aliases[name] else {
      throw .unusable(
        "--log-level \"\(name)\"", reason: "expected debug, info, warn, error, panic or fatal")
    }
    level = values.boolean("debug") && !values.isGiven("log-level") ? .debug : named
    let format = values.text("log-format")
    guard ["", "console", "json"].contains(format) else {
      throw .unusable("--log-format \"\(format)\"", reason: "expected console or json")
    }
    isJSON = format == "json"
    for name in values.text("log-outputs").split(byte: ",") {
      let output: Output =
        switch name {
        // systemd connects standard error to the journal.
        case "stderr", "default", "systemd/journal", "/dev/stderr": .stream(.error)
        case "stdout", "/dev/stdout": .stream(.output)
        default: .file(String(name))
        }
      if !outputs.contains(output) { outputs.append(output) }
    }
    if outputs.isEmpty { outputs = [.stream(.error)] }
  }

  func makeLogger(sink: @escaping @Sendable (String) -> Void) -> Logger {
    guard isJSON else { return Logger("store", minimum: level, sink: sink) }
    return Logger("store", minimum: level) { sink(Self.convertLineToJSON($0)) }
  }

  /// Converts a line of `Logger`, `TIME LEVEL COMPONENT MESSAGE`, to an object with etcd's keys.
  private static func convertLineToJSON(_ line: String) -> String {
    let parts = line.utf8.split(separator: 0x20, maxSplits: 3).map {
      String(decoding: $0, as: UTF8.self)
    }
    let members = zip(["ts", "level", "logger", "msg"], parts).map { name, text in
      JSONObject.Member(name: name, value: .string(name == "level" ? text.lowercased() : text))
    }
    return JSONValue.object(JSONObject(members)).text()
  }

  func fileOpenWarnings() -> [String] {
    outputs.compactMap { output in
      guard case .file(let path) = output else { return nil }
      do throws(Errno) {
        _ = try Self.openLogFile(path)
        return nil
      } catch {
        return "--log-outputs \(path): \(error); logging to standard error instead"
      }
    }
  }

  /// Writes to all outputs, and to standard error if a file fails or `isFatal` is set. Blocks.
  func write(_ lines: Bytes, isFatal: Bool = false) {
    var needsStandardError = isFatal
    for output in outputs {
      do throws(Errno) {
        switch output {
        case .stream(.error): needsStandardError = true
        case .stream(let stream): try stream.write(lines)
        // Opening the file each time lets logrotate rename it without a signal.
        case .file(let path): try Self.openLogFile(path).write(lines)
        }
      } catch {
        needsStandardError = true
      }
    }
    // There is nowhere to report a failure.
    if needsStandardError { try? StandardStream.error.write(lines) }
  }

  private static func openLogFile(_ path: String) throws(Errno) -> FileDescriptor {
    try Files.open(path, [.write, .create, .append], mode: 0o640)
  }
}
