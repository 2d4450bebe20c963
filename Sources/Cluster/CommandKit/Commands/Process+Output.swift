public import Base
public import Linux

extension Process {
  /// Runs a program and returns its output, or nil if it fails. The program inherits standard
  /// error.
  public static func output(of program: String, _ arguments: [String]) throws(Errno) -> Bytes? {
    let pipe = try Pipe()
    var specification = ProcessSpecification(program, arguments)
    specification.descriptors = [nil, pipe.writer.rawValue, StandardStream.error.rawValue]
    let process = try Process.spawn(specification)
    let text = try pipe.takeReader().readToEnd()
    return try process.wait() == .exited(code: 0) ? text : nil
  }
}
