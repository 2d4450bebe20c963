import Base
import Benchmark
import Linux
import NetworkModel
import Objects

/// Measures the rate at which the single-threaded DNS server resolves Service names.
struct DNSRate {
  let node: BenchNode

  func measure() throws {
    let services = try node.createServices(node.plan.services)
    let lines = services.map { "\($0.name.name).\($0.name.namespace).svc.cluster.local A\n" }
    let queryFile = "\(node.directory)/questions"
    try Files.replace(queryFile, with: Bytes(lines.joined()))
    let flags = ["--listen=127.0.0.1:53", "--resolv-conf=", "--data-dir=\(node.directory)/dns"]
    let server = try node.startKeelson("dns", flags, until: "serving")
    func query(for seconds: Int) throws -> Report {
      Report(text: try node.run(.dnsperf, "-s 127.0.0.1 -l \(seconds) -d", queryFile).text)
    }
    try node.wait(for: "the DNS server to resolve all names") { try query(for: 1).hasNoErrors }

    let before = try ProcessUsage.exactCPU(of: server.pid)
    let report = try query(for: node.plan.seconds)
    let cpu = try ProcessUsage.exactCPU(of: server.pid) - before
    guard report.hasNoErrors, let responses = report["Queries completed:"],
      let rate = report["Queries per second:"], let lost = report["Queries lost:"]
    else { throw BenchError.checkFailed("dnsperf reported errors: \(report.text)") }
    printLine("DNS: dnsperf queries \(services.count) names over UDP")
    var table = Table(["responses/s", "responses per second of server CPU time", "lost queries"])
    table.add([rate, responses / seconds(cpu), lost].map { decimal($0, 0) })
    table.show()
  }

  /// The statistics that dnsperf prints.
  private struct Report {
    let text: String

    var hasNoErrors: Bool { self["NOERROR"].map { $0 == self["Queries completed:"] } ?? false }

    /// Returns the number after a label.
    subscript(label: String) -> Double? {
      guard let range = text.firstRange(of: label) else { return nil }
      return text[range.upperBound...].split(whereSeparator: \.isWhitespace).first.flatMap(
        Double.init)
    }
  }
}
