import Base
import Linux

/// A host program that a benchmark needs. The raw value is its Debian package.
public enum Tool: String, Sendable {
  case busybox = "busybox-static"
  case conmon
  case dnsperf
  case ip = "iproute2"
  case iperf3
  case ipvsadm
  case mount
  case nft = "nftables"
  case runc
  case unshare = "util-linux"

  public func path() throws -> String {
    let directories = (Machine.environmentValue("PATH") ?? "/usr/bin") + ":/usr/sbin"
    guard let path = Process.findExecutable("\(self)", path: directories) else {
      throw BenchError.missing("\(self)", hint: "apt-get install -y \(rawValue)")
    }
    return path
  }
}

/// Runs a program to completion, and throws unless it succeeds. Its output goes to the file `log`.
public func runToCompletion(_ program: String, _ arguments: [String], log: String) throws {
  let file = try Files.open(log, [.write, .create, .truncate])
  var specification = ProcessSpecification(program, arguments)
  specification.descriptors = [nil, file.rawValue, file.rawValue]
  let code = try Process.spawn(specification).wait().shellCode
  try file.close()
  guard code == 0 else {
    let command = ([program] + arguments).joined(separator: " ")
    throw BenchError.checkFailed(
      "\(command) exited with status \(code): \(try Files.read(log).text)")
  }
}
