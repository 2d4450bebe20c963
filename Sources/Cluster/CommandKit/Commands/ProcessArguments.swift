public import Base
import Linux

/// The arguments of this process, without the program's name.
public enum ProcessArguments {
  /// The arguments as strings. Swift locates them through the environment, and finds none if a
  /// preloaded library, such as faketime, changed it before startup.
  public static var texts: [String] {
    CommandLine.arguments.isEmpty ? bytes.map(\.text) : Array(CommandLine.arguments.dropFirst())
  }

  /// The raw arguments, as the kernel has them. Exits the program if they cannot be read.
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
