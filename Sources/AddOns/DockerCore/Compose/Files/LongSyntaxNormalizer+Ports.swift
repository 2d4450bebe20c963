import Base
import JSON
import KubeClientCore

extension LongSyntaxNormalizer {
  /// The maximum size of a port range. Each port becomes an entry in the pod and a rule on its
  /// node.
  private static let rangePortsMax = 2000

  /// Reads `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`, and returns an entry for each target port.
  static func parsePorts(_ written: ComposeField) throws(ComposeFinding) -> [ComposeField] {
    if written.isMapping { return [written] }
    let (numbers, transport) = try written.text().splitOnce(at: "/")
    var parts = numbers.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
    let targets = try portRange(parts.removeLast(), in: written)
    let outer = parts.popLast() ?? ""
    let published = ["", "0"].contains(outer) ? nil : try portRange(outer, in: written)
    guard targets.count == 1 || targets.count == (published ?? targets).count else {
      throw written.unexpectedValueError("host and container port ranges of the same length")
    }
    let address = parts.joined(separator: ":").filter { !"[]".contains($0) }
    return targets.enumerated().map { offset, target in
      var port = written.withValue([
        "target": .integer(target), "protocol": .string(transport ?? "tcp"),
      ])
      if let published {
        let text = targets.count == 1 ? outer : String(published.lowerBound + offset)
        port["published"] = written.withValue(.string(text))
      }
      if !address.isEmpty { port["host_ip"] = written.withValue(.string(address)) }
      return port
    }
  }

  static func portRange(_ text: String, in field: ComposeField) throws(ComposeFinding)
    -> ClosedRange<Int>
  {
    let (start, end) = text.splitOnce(at: "-")
    guard let first = UInt16(start), let last = UInt16(end ?? start), 0 < first, first <= last
    else { throw field.unexpectedValueError("ports from 1 to 65535, as in 8080:80") }
    guard last - first < rangePortsMax else {
      throw field.error(
        "a port range can have at most \(rangePortsMax) ports; "
          + "use a smaller range or `network_mode: host`")
    }
    return Int(first)...Int(last)
  }
}
