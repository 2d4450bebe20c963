public import Base
public import Linux
import NodeAgent

/// Prints to standard output without buffering. `Machine.exit` would drop the buffer of `print`.
public func printOutput(_ text: String, terminator: String = "\n") {
  write(escapingControlCharacters(text + terminator), to: .output)
}

/// Prints a line of a container's log unchanged, with its colors, as kubectl does.
public func printLogLine(_ line: String) { write(Bytes(line + "\n"), to: .output) }

/// Escapes control characters other than newline and tab, so that text from objects cannot control
/// the reader's terminal. JSON stays valid, because the only such characters that it can contain
/// unescaped are U+007F and above.
public func escapingControlCharacters(_ text: String) -> Bytes {
  let bytes = Bytes(text)
  func isControlCharacter(_ value: UInt32) -> Bool {
    value < 0x20 && value != 0x0A && value != 0x09 || (0x7F...0x9F).contains(value)
  }
  guard
    bytes.firstOffset(where: { $0 == 0xC2 || $0 < 0x80 && isControlCharacter(UInt32($0)) }) != nil
  else { return bytes }
  var result = String.UnicodeScalarView()
  for scalar in text.unicodeScalars {
    guard isControlCharacter(scalar.value) else {
      result.append(scalar)
      continue
    }
    let digits = Hex.encode(Bytes([UInt8(scalar.value)]))
    result += ((scalar.value < 0x20 ? "\\x" : "\\u00") + digits).unicodeScalars
  }
  return Bytes(String(result))
}

/// Writes bytes unchanged, and exits the program if that fails.
public func write(_ bytes: Bytes, to stream: StandardStream) {
  do {
    try stream.write(bytes)
  } catch {
    RawTerminal.disable()
    exit(afterOutputError: error, brokenPipeCode: 0)
  }
}

/// Exits because the output cannot be written. A closed pipe, as with `| head`, is not reported and
/// exits with `code`.
public func exit(afterOutputError error: Errno, brokenPipeCode code: Int32) -> Never {
  guard error != .brokenPipe else { Machine.exit(code) }
  printError("Error: cannot write the output: \(error)")
  Machine.exit(max(code, 1))
}

public func printError(_ message: String) {
  // If the write fails, the exit code still reports the failure.
  try? StandardStream.error.write(escapingControlCharacters(message + "\n"))
}

/// The environment as a dictionary, for flags' defaults.
public func environmentVariables() -> [String: String] {
  var variables: [String: String] = [:]
  for assignment in Machine.environment {
    guard let (name, value) = assignment.split(atFirst: "=") else { continue }
    variables[String(name)] = String(value)
  }
  return variables
}
