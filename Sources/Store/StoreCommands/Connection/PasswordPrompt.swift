import Base
import Linux

/// Reads passwords from standard input.
public enum PasswordPrompt {
  private static let bytesMax = 4_096

  /// The shell script that reads a password from the terminal. It makes Ctrl-C end the line instead
  /// of sending SIGINT, so that this process exits only after the terminal's settings are restored.
  private static let script = """
    saved=$(stty -g) || exit 1
    trap 'stty "$saved"; echo >&2' EXIT
    trap 'exit 1' HUP INT TERM
    stty -echo -isig icanon eol '^C' && printf %s "$1" >&2 && dd bs=4096 count=1 2>/dev/null
    """

  /// Reads one line. On a terminal it shows `prompt` on standard error and turns off the echo.
  @Sendable public static func read(_ prompt: String) throws(CommandFailure) -> String {
    let password: Bytes?
    do throws(Errno) {
      password = try StandardStream.input.isTerminal ? readFromTerminal(prompt) : readLine()
    } catch {
      throw CommandFailure(.io, "cannot read the password: \(error)")
    }
    guard let password else {
      throw CommandFailure(
        .badArguments, "no password was entered",
        hint: "Type it at a terminal, write it to standard input, or pass it as a flag.")
    }
    guard password.count <= bytesMax, let text = password.utf8 else {
      throw CommandFailure(.badArguments, "a password must be UTF-8 of at most \(bytesMax) bytes")
    }
    return text
  }

  private static func readFromTerminal(_ prompt: String) throws(Errno) -> Bytes? {
    let pipe = try Pipe()
    var shell = ProcessSpecification("/bin/sh", ["-c", script, "sh", prompt])
    shell.descriptors = [0, pipe.writer.rawValue, 2]
    let process = try Process.spawn(shell)
    let line = try pipe.takeReader().readToEnd()
    guard try process.wait() == .exited(code: 0), line.array.last == UInt8(ascii: "\n") else {
      return nil
    }
    return line.prefix(line.count - 1)
  }

  /// Reads byte by byte, because the rest of the input may belong to the command.
  private static func readLine() throws(Errno) -> Bytes? {
    var line: [UInt8] = []
    while line.count <= bytesMax {
      guard let byte = try StandardStream.input.read(1).array.first else {
        return line.isEmpty ? nil : Bytes(line)
      }
      if byte == UInt8(ascii: "\n") { break }
      line.append(byte)
    }
    return Bytes(line.last == UInt8(ascii: "\r") ? line.dropLast() : line)
  }
}
