public import Base
import Linux

/// The arguments of this process, without the program's name.
public enum ProcessArguments {
  /// Swift finds them by way of the environment, and finds none where a preloaded library, such as
  /// faketime's, has changed that before the program began.
  public static var texts: [String] {
    CommandLine.arguments.isEmpty ? bytes.map(\.text) : Array(CommandLine.arguments.dropFirst())
  }

  /// Reads them byte for byte, as the kernel has them. A failure ends the program.
  public static var bytes: [Bytes] {
    do {
      let line = try Files.read("/proc/self/cmdline").array
      let words = line.split(separator: 0, omittingEmptySubsequences: false)
      return words.dropFirst().dropLast().map { Bytes(Array($0)) }
    } catch {
      printError("Error: cannot read the arguments from /proc/self/cmdline: \(error)")
      Machine.exit(128)
    }
  }
}
