public import Base
import Linux

extension FlagSet {
  /// Declares `--dir`, `--keelson` and `--help`, which all benchmarks that start servers have.
  public mutating func declareServers() {
    declare(
      "dir", .text, default: "/var/tmp",
      help: "directory for the benchmark's data; must be on a disk, not on tmpfs")
    declare(
      "keelson", .text,
      help: "path of the keelson executable to measure (default: in this program's directory)")
    declare("help", letter: "h", .boolean, help: "show this help")
  }

  /// Parses the arguments. For `--help`, prints the usage and returns nil.
  public func values(_ arguments: [String]) throws -> FlagValues? {
    let values = try parse(arguments)
    guard values.boolean("help") else { return values }
    printLine(usage)
    return nil
  }
}

extension FlagValues {
  /// Returns a flag's value, which must be between `minimum` and 1,000,000.
  public func count(_ name: String, minimum: Int64) throws -> Int {
    guard integer(name) >= minimum, integer(name) <= 1_000_000 else {
      throw BenchError.usage("--\(name) must be between \(minimum) and 1000000")
    }
    return Int(integer(name))
  }

  /// The path of the program that is measured.
  public func keelson() throws -> String {
    let given = text("keelson")
    guard given.isEmpty else { return given }
    let directory = try Machine.executablePath().split(separator: "/").dropLast()
    return "/" + (directory + ["keelson"]).joined(separator: "/")
  }
}
